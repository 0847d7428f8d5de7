package render

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// box is a place in a drawing: that of an action, or, without one, a bend of an
// arrow that passes a column.
type box struct {
	action *policy.Action
	column int
	y      float64 // of its middle
	height float64 // with the space around it
	from   []*box  // in the columns to the left
	to     []*box
	order  float64
}

// layers lays a plan out in columns from left to right: each action is to the
// right of everything that it waits for. Arrows that follow from others are
// left out, and few cross.
func layers(plan *policy.Plan, height func(*policy.Action) float64, bend float64) [][]*box {
	boxes := connect(steps(plan), height)
	var columns [][]*box
	put := func(b *box) {
		for len(columns) <= b.column {
			columns = append(columns, nil)
		}
		columns[b.column] = append(columns[b.column], b)
	}
	for _, b := range boxes {
		put(b)
	}
	for _, b := range boxes {
		for i, next := range b.to {
			last, arrow := b, i
			for column := b.column + 1; column < next.column; column++ {
				turn := &box{column: column, height: bend, from: []*box{last}, to: []*box{next}}
				last.to[arrow] = turn
				last, arrow = turn, 0
				put(turn)
			}
			next.from[slices.Index(next.from, b)] = last
		}
	}
	untangle(columns)
	straighten(columns)
	return columns
}

// step is an action and the indices of what it waits for.
type step struct {
	action *policy.Action
	after  []int
}

// steps are the actions of a plan, which are in a valid order, without the events
// that run nothing, unless those save arrows: where several wait for several.
func steps(plan *policy.Plan) []step {
	index := make(map[string]int, len(plan.Actions))
	for i, a := range plan.Actions {
		index[a.ID] = i
	}
	waiting := make([]int, len(plan.Actions))
	for i, a := range slices.Backward(plan.Actions) {
		if a.Kind == policy.PseudoAction && waiting[i] == 0 {
			continue // nothing comes of it
		}
		for _, id := range a.After {
			waiting[index[id]]++
		}
	}
	var out []step
	stands := make([][]int, len(plan.Actions)) // what stands in the drawing for an action
	for i := range plan.Actions {
		a := &plan.Actions[i]
		after := lists.FlatMap(a.After, func(id string) []int { return stands[index[id]] })
		slices.Sort(after)
		after = slices.Compact(after)
		if a.Kind == policy.PseudoAction && (waiting[i] <= 1 || len(after) <= 1) {
			stands[i] = after
			continue
		}
		stands[i] = []int{len(out)}
		out = append(out, step{a, after})
	}
	return out
}

// connect makes the boxes, in their columns, with the arrows that do not follow
// from others.
func connect(steps []step, height func(*policy.Action) float64) []*box {
	boxes := make([]*box, len(steps))
	before := make([][]uint64, len(boxes)) // all that a step waits for, as bits
	for i, s := range steps {
		b := &box{action: s.action, height: height(s.action)}
		boxes[i] = b
		before[i] = make([]uint64, len(boxes)/64+1)
		for _, p := range slices.Backward(s.after) {
			if before[i][p/64]&(1<<(p%64)) != 0 {
				continue // something later waits for it
			}
			for word := range before[p] {
				before[i][word] |= before[p][word]
			}
			before[i][p/64] |= 1 << (p % 64)
			b.from, boxes[p].to = append(b.from, boxes[p]), append(boxes[p].to, b)
			b.column = max(b.column, boxes[p].column+1)
		}
	}
	for _, b := range slices.Backward(boxes) {
		if len(b.from) == 0 && len(b.to) > 0 { // close to what waits for it
			b.column = slices.MinFunc(b.to, func(x, y *box) int { return x.column - y.column }).column - 1
		}
	}
	return boxes
}

// untangle orders each column by the middle of its neighbours, to and fro.
func untangle(columns [][]*box) {
	number := func(column []*box) {
		for i, b := range column {
			b.order = float64(i)
		}
	}
	for _, column := range columns {
		number(column)
	}
	for range 12 {
		for side, sweep := range [][][]*box{columns, reversed(columns)} {
			for _, column := range sweep {
				for _, b := range column {
					b.order = middle(b, side == 0, b.order, func(n *box) float64 { return n.order })
				}
				slices.SortStableFunc(column, func(x, y *box) int { return cmp.Compare(x.order, y.order) })
				number(column)
			}
		}
	}
}

// straighten gives each box a height close to its neighbours'.
func straighten(columns [][]*box) {
	for range 8 {
		for side, sweep := range [][][]*box{columns, reversed(columns)} {
			for _, column := range sweep {
				for _, b := range column {
					b.y = middle(b, side == 0, b.y, func(n *box) float64 { return n.y })
				}
				spread(column)
			}
		}
	}
}

func reversed(columns [][]*box) [][]*box {
	out := slices.Clone(columns)
	slices.Reverse(out)
	return out
}

// middle is the mean of something over the neighbours on one side.
func middle(b *box, left bool, otherwise float64, of func(*box) float64) float64 {
	neighbours := b.to
	if left {
		neighbours = b.from
	}
	if len(neighbours) == 0 {
		return otherwise
	}
	sum := 0.0
	for _, n := range neighbours {
		sum += of(n)
	}
	return sum / float64(len(neighbours))
}

// spread moves the boxes of a column apart, as little as possible: boxes that
// would overlap form a block, which lies where its members want to be on average.
func spread(column []*box) {
	type block struct {
		first             int
		preferred, height float64 // of the top, on average
		members           float64
	}
	var blocks []block
	for i, b := range column {
		blocks = append(blocks, block{first: i, preferred: b.y - b.height/2, height: b.height, members: 1})
		for n := len(blocks); n > 1 && blocks[n-2].preferred+blocks[n-2].height > blocks[n-1].preferred; n-- {
			upper, lower := &blocks[n-2], blocks[n-1]
			upper.preferred = (upper.preferred*upper.members + (lower.preferred-upper.height)*lower.members) / (upper.members + lower.members)
			upper.height += lower.height
			upper.members += lower.members
			blocks = blocks[:n-1]
		}
	}
	for n, k := range blocks {
		end := len(column)
		if n+1 < len(blocks) {
			end = blocks[n+1].first
		}
		top := k.preferred
		for _, b := range column[k.first:end] {
			b.y = top + b.height/2
			top += b.height
		}
	}
}
