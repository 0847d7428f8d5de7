package config

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
	"github.com/holdfast-ha/holdfast/policy"
)

// table holds the plain arguments of one block, each bound to the field that stores its value.
// The decoder, the writer and Diff all go through the rows in order.
type table []row

// row is one argument of a table.
type row struct {
	name  string
	read  func(*block)
	write func(*writer)
	list  func(o *object, prefix string)
}

// argumentType says how a value is read from HCL, written as HCL, and listed for Diff.
// write and list omit a value that is not set.
type argumentType[T any] struct {
	read  func(b *block, name string) T
	write func(w *writer, name string, value T)
	list  func(o *object, name string, value T)
}

// arg makes the row of an argument.
func arg[T any](name string, field *T, typ argumentType[T]) row {
	return row{
		name:  name,
		read:  func(b *block) { *field = typ.read(b, name) },
		write: func(w *writer) { typ.write(w, name, *field) },
		list:  func(o *object, prefix string) { typ.list(o, prefix+name, *field) },
	}
}

// inSummary marks an argument that Diff shows in a handwritten line for the whole block.
func (r row) inSummary() row {
	r.list = func(*object, string) {}
	return r
}

func (t table) read(b *block) {
	for _, r := range t {
		r.read(b)
	}
}

func (t table) write(w *writer) {
	for _, r := range t {
		r.write(w)
	}
}

// list adds the arguments to an object. The prefix names an inner block, as in "etcd.".
func (t table) list(o *object, prefix string) {
	for _, r := range t {
		r.list(o, prefix)
	}
}

// listed returns the arguments that are set.
func (t table) listed() []argument {
	var o object
	t.list(&o, "")
	return o.args
}

// block writes a block that contains only the arguments of a table.
func (w *writer) block(t table, typ string, labels ...string) {
	w.open(typ, labels...)
	t.write(w)
	w.close()
}

// readBy returns the type with another reader, which usually validates or normalizes the value.
func (t argumentType[T]) readBy(read func(b *block, name string) T) argumentType[T] {
	t.read = read
	return t
}

// writtenBy returns the type with another writer.
func (t argumentType[T]) writtenBy(write func(w *writer, name string, value T)) argumentType[T] {
	t.write = write
	return t
}

var (
	// asText is always written in quotes. asValue is written without quotes if it is a number or a boolean.
	asText  = scalarType((*block).text, strings.Clone, quoted)
	asValue = scalarType((*block).text, strings.Clone, plainText)
	asList  = argumentType[[]string]{(*block).texts, (*writer).list, (*object).list}

	asDuration = scalarType((*block).span, static.Spell, quoted).writtenBy((*writer).duration)

	// asTrue is a flag that is false by default. asFalse is true by default, and its field stores the negation.
	asTrue  = flagType((*block).isTrue, "true")
	asFalse = flagType(func(b *block, name string) bool { return policy.IsFalse(b.boolean(name)) }, "false")

	// These types keep the text as it was written, because the policy engine interprets the text.
	asBoolean = ofKind(isBoolean)
	asScore   = ofKind(isScore)
	asRole    = asValue.readBy((*block).role).writtenBy((*writer).role)
)

// scalarType is the type of a single value that is not set if it is zero. Diff shows format(value),
// and the HCL expression is quote(format(value)).
func scalarType[T comparable](read func(*block, string) T, format func(T) string, quote func(string) string) argumentType[T] {
	var zero T
	return argumentType[T]{
		read: read,
		write: func(w *writer, name string, value T) {
			if value != zero {
				w.raw(name, quote(format(value)))
			}
		},
		list: func(o *object, name string, value T) {
			if value != zero {
				o.arg(name, format(value))
			}
		},
	}
}

// flagType is the type of a bool field that is written as the given word if it is true.
func flagType(read func(*block, string) bool, word string) argumentType[bool] {
	return scalarType(read, func(bool) string { return word }, plainText)
}

// either is a choice of two words, of which the first is the default. The field is true for the second.
func either(standard, other string) argumentType[bool] {
	return flagType(func(b *block, name string) bool { return b.word(name, standard, other) == other }, other)
}

// ofKind is a text that must be of a kind. Any other value is written with literal().
func ofKind(kind valueKind) argumentType[string] {
	return argumentType[string]{
		read: func(b *block, name string) string {
			s, ok := b.scalarOf(name)
			if ok {
				b.d.checkKind(s, name, kind)
			}
			return s.text
		},
		write: func(w *writer, name, value string) { w.optional(name, value, kindCheck(name, kind)) },
		list:  (*object).arg,
	}
}

func oneOf(words ...string) argumentType[string] {
	return ofKind(valueKind{what: "words", words: words, exact: true})
}

// required is a text that must be given. The diagnostic shows the example.
func required(typ argumentType[string], example string) argumentType[string] {
	return typ.readBy(func(b *block, name string) string { return b.required(name, example) })
}

// between is a whole number that is 0 if it is not given.
func between(low, high int) argumentType[int] { return betweenOr(low, high, 0) }

// betweenOr is a whole number with a default, which is not written.
func betweenOr(low, high, standard int) argumentType[int] {
	read := func(b *block, name string) int { return b.integer(name, standard, low, high) }
	return scalarType(read, strconv.Itoa, plainText).writtenBy(func(w *writer, name string, n int) {
		if n != standard {
			w.integer(name, n)
		}
	})
}

// sizeBetween is an amount of data in bytes.
func sizeBetween(low, high int64) argumentType[int64] {
	return scalarType(func(b *block, name string) int64 { return b.size(name, low, high) }, bytesize.Text, quoted)
}

// namesOfKinds is a list of objects of the given kinds. Diagnostics call one such object a noun.
func namesOfKinds(noun string, kinds ...string) argumentType[[]string] {
	return argumentType[[]string]{
		read: func(b *block, name string) []string {
			if b.attr(name) == nil {
				return nil
			}
			return b.members(name, kinds, noun)
		},
		write: func(w *writer, name string, ids []string) {
			if len(ids) > 0 {
				w.raw(name, w.targets(ids, kinds))
			}
		},
		list: (*object).list,
	}
}

// sorted is a list whose order and repetitions have no meaning.
func sorted(typ argumentType[[]string]) argumentType[[]string] {
	return typ.readBy(func(b *block, name string) []string {
		return slices.Compact(slices.Sorted(slices.Values(typ.read(b, name))))
	})
}

func (w *writer) integer(name string, n int) { w.raw(name, strconv.Itoa(n)) }

func (w *writer) role(name, role string) { ofKind(isRole).write(w, name, canonicalRole(role)) }

func (w *writer) duration(name string, v time.Duration) {
	if v != 0 {
		w.raw(name, quoted(durationText(v)))
	}
}

func (w *writer) list(name string, texts []string) {
	if len(texts) > 0 {
		w.raw(name, textList(texts))
	}
}

func (o *object) list(name string, texts []string) { o.arg(name, strings.Join(texts, ", ")) }
