package corosync

// NodeNames lists the nodes of a corosync.conf. A node that has only addresses gives "".
func NodeNames(file, text string) ([]string, error) {
	root, err := parse(file, text)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, n := range root.all("nodelist", "node") {
		names = append(names, n.get("name"))
	}
	return names, nil
}
