package api

import "maps"

func init() {
	for _, more := range []map[string]routeText{execTexts, rollTexts, shutdownTexts} {
		maps.Copy(routeTexts, more)
	}
}
