// Package lbrules judges what a change does to virtual servers and their connections.
package lbrules
