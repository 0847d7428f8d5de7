// Package fleethealth checks the health of managed files and rolls.
package fleethealth
