package lint_test

import "github.com/holdfast-ha/holdfast/crm/config"

// decodeText runs the lints as they are used: through the decoder.
func decodeText(text string, opt config.Options) (*config.Decoded, config.Diagnostics) {
	return config.Decode(config.NewSet(config.Document{Name: "a.hcl", Text: []byte(text)}), opt)
}
