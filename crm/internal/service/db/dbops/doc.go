// Package dbops carries out the API requests about databases.
package dbops
