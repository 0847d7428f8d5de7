package api

var shutdownTexts = map[string]routeText{}
