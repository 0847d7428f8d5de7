// Package names says where a service answers now.
//
// A [Table] has the names of the resources, made from one state without the policy engine.
// [Table.Lookup] adds what applications have registered in the store. Package dns serves both.
package names
