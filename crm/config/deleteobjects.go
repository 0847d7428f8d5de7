package config

// DeleteObjects deletes several objects, named in any order, as DeleteObject does each:
// what is part of another one of them goes with it. If one of them does not exist, none is
// deleted.
func DeleteObjects(set Set, ids []string) (Set, []string, error) {
	s, err := open(set)
	if err != nil {
		return set, nil, err
	}
	within := map[string]bool{}
	for _, id := range ids {
		at, err := s.find(id)
		if err != nil {
			if !there(set, id) {
				return set, nil, err
			}
			continue
		}
		if at.wrapper == nil && at.block.Type != "node" {
			for part := range declaredBy(at.block) {
				within[part] = within[part] || part != id
			}
		}
	}
	next := set
	var notes []string
	for _, id := range ids {
		if within[id] || !there(next, id) { // a constraint goes with what it is about
			continue
		}
		var more []string
		if next, more, err = DeleteObject(next, id); err != nil {
			return set, nil, err
		}
		notes = append(notes, more...)
	}
	return next, notes, nil
}

func there(set Set, id string) bool {
	s, err := open(set)
	if err != nil {
		return true // the next decoding reports the error
	}
	if _, err = s.find(id); err == nil {
		return true
	}
	_, ok := s.sugarOf(id)
	return ok
}
