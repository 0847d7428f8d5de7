package datagate

// ChoiceSuffix follows the name of a resource in the cluster attribute that holds its [Choice].
const ChoiceSuffix = "-chosen"

// Choice is an operator's order to make a node the primary, whatever the record of the last primary says. The order
// lasts until that node has been promoted.
type Choice struct {
	Node   string `json:"node"`
	Record string `json:"record"`           // the cluster attribute that names the last primary
	Backup string `json:"backup,omitempty"` // a directory on the node, which replaces the node's data
	Taken  bool   `json:"taken,omitempty"`  // the node has restored the backup and deleted the record
}
