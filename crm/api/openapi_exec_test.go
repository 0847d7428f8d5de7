package api

var execTexts = map[string]routeText{}
