package hostagent

import "context"

// Mood is the former name of [Fault].
//
// Deprecated: Use [Fault].
type Mood = Fault

// Moody is the former name of [Faulty].
//
// Deprecated: Use [Faulty].
type Moody = Faulty

// SetMood is the former name of [Faulty.SetFault].
//
// Deprecated: Use [Faulty.SetFault].
func (m *Faulty) SetMood(host string, fault Fault) { m.SetFault(host, fault) }

// SetMood is the former name of [Client.SetFault].
//
// Deprecated: Use [Client.SetFault].
func (c Client) SetMood(ctx context.Context, host string, fault Fault) error {
	return c.SetFault(ctx, host, fault)
}

// faultSetter returns the method by which p accepts faults, or nil. The former name
// comes first: a type that embeds [Faulty] and overrides SetMood must still be called.
func faultSetter(p Power) func(string, Fault) {
	switch p := p.(type) {
	case interface{ SetMood(string, Fault) }:
		return p.SetMood
	case interface{ SetFault(string, Fault) }:
		return p.SetFault
	}
	return nil
}
