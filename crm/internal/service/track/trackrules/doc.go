// Package trackrules judges what a change does to resources that depend on a tracked script or another test of nodes.
//
// Such a test mostly only makes a resource prefer the nodes that pass it, and no constraint ties the resource to the
// service that is tested. So the engine sees no fault where these rules do.
package trackrules
