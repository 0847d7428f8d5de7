package api

var rollTexts = map[string]routeText{}
