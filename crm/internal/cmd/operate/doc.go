// Package operate implements the crm commands for routine cluster administration: resource, node,
// maintenance, fence, lb.
package operate
