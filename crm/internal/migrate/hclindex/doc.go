// Package hclindex finds the objects of a configuration in its HCL text, for code
// that rearranges the text or maps lines to objects.
package hclindex
