package corosync

import "github.com/holdfast-ha/holdfast/internal/lists"

// NodeNames lists the nodes of a corosync.conf. A node that has only addresses gives "".
func NodeNames(file, text string) ([]string, error) {
	root, err := parse(file, text)
	if err != nil {
		return nil, err
	}
	return lists.Map(root.all("nodelist", "node"), func(n *entry) string { return n.get("name") }), nil
}
