package protocol

// Peer is the configuration's site block, which describes the other site.
type Peer struct {
	Name        string   `json:"name"`        // of its cluster
	Ticket      string   `json:"ticket"`      // that the primary site holds
	Nodes       []string `json:"nodes"`       // host names or IP addresses, for the API and for replication
	Port        int      `json:"port"`        // of its API
	Certificate string   `json:"certificate"` // the name of the secret with a client certificate for its API
}
