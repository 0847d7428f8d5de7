// Package settings defines the configuration's coordination block, which configures the key-value store. The
// configuration decoder, the replicated state and the store share these types.
package settings
