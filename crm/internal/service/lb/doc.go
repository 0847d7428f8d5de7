// Package lb reads the virtual servers out of the cluster's state, in the terms of their agent.
//
// The director and the API use the same functions, so what 'crm lb' shows on any node is what the
// director goes by.
package lb
