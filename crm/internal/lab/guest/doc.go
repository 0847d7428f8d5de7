// Package guest is the agent that runs in each virtual machine of a lab, and its client.
//
// The agent configures the machine at each boot, runs commands, copies files, sets the clock, and
// relays Unix sockets in both directions. It talks to the lab over a dedicated interface, which it
// moves into a private network namespace. The cluster therefore never sees that interface, and
// neither a network cut nor a firewall in the machine affects the agent.
//
// A connection carries one request as a sequence of frames:
//
//	client: request, input…, end of input        agent: started, output…, result
package guest
