package drbd

import (
	"encoding/json"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// FencePrefix, followed by the name of a volume, is the cluster attribute that holds its [Fence].
const FencePrefix = "holdfast-drbd-fence-"

// IsFence reports whether a cluster attribute holds a [Fence].
func IsFence(attribute string) bool { return strings.HasPrefix(attribute, FencePrefix) }

// Fence allows the promotion of a volume only on nodes whose attribute has a value.
type Fence struct {
	Prefix    string `json:"prefix"` // of the constraint's ID, which ends with the clone's current name
	Role      string `json:"role"`   // as the handler spells it, because the handler compares the text
	Attribute string `json:"attribute"`
	Value     string `json:"value"`
}

// Encode returns the value of the cluster attribute.
func (f Fence) Encode() string {
	text, _ := json.Marshal(f) // strings cannot fail
	return string(text)
}

// FenceOf returns the fence of a volume from the cluster's attributes, or nil.
func FenceOf(attributes map[string]string, volume string) *Fence {
	var f Fence
	if json.Unmarshal([]byte(attributes[FencePrefix+volume]), &f) != nil {
		return nil
	}
	return &f
}

// Owner names the nodes that have the current data.
func (f Fence) Owner() string {
	if f.Attribute == "#uname" {
		return f.Value
	}
	return f.Attribute + "=" + f.Value
}

// Location is the fence as a constraint on a clone.
func (f Fence) Location(clone string) *policy.Location {
	others := &policy.AttributeTest{ID: f.Prefix + "expr-" + clone, Attribute: f.Attribute, Operation: "ne", Value: f.Value, HasValue: true}
	return &policy.Location{
		ID: f.Prefix + clone, Resource: clone,
		Rules: []policy.Rule{{ID: f.Prefix + "rule-" + clone, Role: f.Role, Score: "-INFINITY", Conditions: []policy.Condition{{Attribute: others}}}},
	}
}

// Constraints returns the fences of a configuration's volumes.
func Constraints(c *policy.Config, attributes map[string]string) (out []policy.Constraint) {
	for _, v := range Volumes(c) {
		if f := FenceOf(attributes, v.Name); f != nil {
			out = append(out, policy.Constraint{Location: f.Location(v.Clone)})
		}
	}
	return out
}
