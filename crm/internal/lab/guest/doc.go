// Package guest is the agent that runs in each virtual machine of a lab, and its client.
//
// The agent configures the machine at each boot, runs commands, copies files, sets the clock, and
// relays Unix sockets in both directions. It talks to the lab over a dedicated interface, which it
// moves into a private network namespace. The cluster therefore never sees that interface, and
// neither a network cut nor a firewall in the machine affects the agent.
//
// A connection carries one request. The client sends the request, any input, and an end-of-input marker. The
// agent confirms that it has started, streams the output, and finally sends the result.
package guest
