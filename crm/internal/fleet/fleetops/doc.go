// Package fleetops carries out the API requests about files, rolls and remote commands.
package fleetops
