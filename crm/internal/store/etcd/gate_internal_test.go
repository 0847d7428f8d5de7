package etcd

import "strings"

// ServedMethods maps the full name of each served method to its JSON paths, for the external tests.
func ServedMethods() map[string][]string {
	all := map[string][]string{}
	for _, m := range served {
		all["/"+m.service.ServiceName+"/"+m.name] = strings.Fields(m.paths)
	}
	return all
}
