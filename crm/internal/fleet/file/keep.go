package file

import "errors"

// Record is what a node remembers of a file, on its disk.
type Record struct {
	Placed string `json:"placed,omitempty"` // the sum of the version that was last in place
	Due    bool   `json:"due,omitempty"`    // the command "then" has not run since the file changed
	Failed string `json:"failed,omitempty"` // what that command said, if it failed
}

// Disk is one file on a node. What a method has done is durable when it returns.
type Disk interface {
	// Sums are those of the wanted file and of the one in place, with mode and owner. have is "" if there is none.
	Sums() (want, have string, err error)
	// Stage writes the wanted file beside its place and checks it.
	Stage() (Staged, error)
	// SetAside keeps a copy of the file in place.
	SetAside() error
	Record() Record
	Save(Record) error
}

// Staged is a file that has passed its check.
type Staged interface {
	Commit() error
	Discard()
}

// ErrChanged says that somebody has changed the file since it was placed.
var ErrChanged = errors.New("changed manually")

// Keep brings the wanted file into its place. A change by hand stays, unless it is to be repaired or a new version comes.
//
// Invariants, also across a power cut at any step:
//
//   - The place has the old file or the new one, and the new one only after its check.
//   - A file that this node has not placed is set aside before it is replaced.
//   - After a change the record says that "then" is due, until [Finish] has run it.
func Keep(d Disk, repair bool) error {
	want, have, err := d.Sums()
	r := d.Record()
	switch {
	case err != nil:
		return err
	case have == want && r.Placed == want:
		return nil
	case have == want: // it was there before its block, or the power failed after the rename
		return d.Save(Record{Placed: want, Due: r.Due})
	case r.Placed == want && have != "" && !r.Due && !repair:
		return ErrChanged
	}
	staged, err := d.Stage()
	if err != nil {
		return err
	}
	defer staged.Discard()
	if have != "" && have != r.Placed {
		if err := d.SetAside(); err != nil {
			return err
		}
	}
	if err := d.Save(Record{Placed: r.Placed, Due: true}); err != nil {
		return err
	}
	if err := staged.Commit(); err != nil {
		return err
	}
	return d.Save(Record{Placed: want, Due: true})
}

// Finish runs "then" for a file that [Keep] has found or put in place, if that is due. A failure is recorded, and not tried again.
func Finish(d Disk, then func() error) error {
	r := d.Record()
	if !r.Due {
		return nil
	}
	r = Record{Placed: r.Placed}
	if err := then(); err != nil {
		r.Failed = err.Error()
	}
	return d.Save(r)
}
