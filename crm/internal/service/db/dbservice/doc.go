// Package dbservice is the daemon's service that asks database agents for lags and positions.
package dbservice
