// Package apitypes holds the requests and answers of the HTTP API. Their JSON is released, and package api
// offers them under their released names.
package apitypes
