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

// NeedsRoot reports whether a method needs the root role.
func NeedsRoot(name string) bool {
	for method := range audiences {
		if strings.HasSuffix(method, "/"+name) {
			return false
		}
	}
	return true
}
