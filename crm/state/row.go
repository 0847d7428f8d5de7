package state

import (
	"reflect"
	"slices"
)

// row is all that is special about the commands that carry a T. [Command] has one field of type *T.
type row[T any] struct {
	since uint64        // the log format that introduced it; 0 for the first
	added []addition[T] // what later formats added to it

	// apply must copy what it changes, take the time from the command, and refuse if its premise has passed.
	apply func(*transition, *T) *Refusal

	// unchanged reports whether the state is already as the command asks. It is nil for a
	// command that asks for an act, such as a restart.
	unchanged func(*T, comparison) bool

	// backup is set if backups keep what the command stores, and backup.go does not see to that.
	backup *backupPart
}

// backupPart takes one kind of object through a backup.
type backupPart struct {
	save    func(from, saved *State)
	propose func(saved *State, r *RestoreBackup)
	restore func(t *transition, r *RestoreBackup)
}

// addition is a field, or a value of one, that older programs do not know.
type addition[T any] struct {
	format func(*T) uint64 // what a command needs because of it; 0 if the command does not use it
	drop   func(*T)        // takes it out of a shallow copy; nil if the cluster cannot do without it
}

// required is an addition for which a command is refused while the log's format is older.
func required[T any](format uint64, has func(*T) bool) addition[T] { return optional(format, has, nil) }

// optional is an addition that is left out while the log's format is older.
func optional[T any](format uint64, has func(*T) bool, drop func(*T)) addition[T] {
	return addition[T]{drop: drop, format: func(v *T) uint64 {
		if has(v) {
			return format
		}
		return 0
	}}
}

// field is an optional addition that is left out by making one field zero.
func field[T any, F comparable](format uint64, of func(*T) *F) addition[T] {
	var zero F
	return optional(format, func(v *T) bool { return *of(v) != zero }, func(v *T) { *of(v) = zero })
}

// kind is a row of any type. Each v is a *T.
type kind interface {
	carries() reflect.Type
	format(v any) uint64
	fit(v any, inForce uint64) any
	run(t *transition, v any) *Refusal
	asksForState() bool
	isSo(v any, c comparison) bool
	saved() *backupPart
}

func (row[T]) carries() reflect.Type               { return reflect.TypeFor[*T]() }
func (r row[T]) run(t *transition, v any) *Refusal { return r.apply(t, v.(*T)) }
func (r row[T]) asksForState() bool                { return r.unchanged != nil }
func (r row[T]) isSo(v any, c comparison) bool     { return r.unchanged != nil && r.unchanged(v.(*T), c) }
func (r row[T]) saved() *backupPart                { return r.backup }

func (r row[T]) format(v any) uint64 {
	format := max(r.since, 1)
	for _, a := range r.added {
		format = max(format, a.format(v.(*T)))
	}
	return format
}

func (r row[T]) fit(v any, inForce uint64) any {
	fitted := v.(*T)
	for _, a := range r.added {
		if a.drop != nil && a.format(fitted) > inForce {
			own := *fitted
			a.drop(&own)
			fitted = &own
		}
	}
	return fitted
}

// commandFields has for each row the number of its field in [Command].
var commandFields = func() []int {
	var types []reflect.Type
	for t, i := reflect.TypeFor[Command](), 0; i < t.NumField(); i++ {
		types = append(types, t.Field(i).Type)
	}
	numbers := make([]int, len(commands))
	for i, k := range commands {
		numbers[i] = slices.Index(types, k.carries())
	}
	return numbers
}()

// parts yields the fields of a command that are set, each with its row. A valid command has one.
func (c *Command) parts(yield func(kind, reflect.Value) bool) {
	all := reflect.ValueOf(c).Elem()
	for i, k := range commands {
		if v := all.Field(commandFields[i]); !v.IsNil() && !yield(k, v) {
			return
		}
	}
}
