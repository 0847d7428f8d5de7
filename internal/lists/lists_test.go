package lists

import (
	"slices"
	"strconv"
	"testing"
)

func TestResultsKeepTheOrderAndAreNilWhenEmpty(t *testing.T) {
	numbers := []int{3, 2, 1}
	if got := Map(numbers, strconv.Itoa); !slices.Equal(got, []string{"3", "2", "1"}) {
		t.Errorf("Map gave %q", got)
	}
	if got := Filter(numbers, func(n int) bool { return n != 2 }); !slices.Equal(got, []int{3, 1}) || numbers[1] != 2 {
		t.Errorf("Filter gave %v, and left %v", got, numbers)
	}
	if got := FlatMap(numbers, func(n int) []int { return numbers[n:] }); !slices.Equal(got, []int{1, 2, 1}) {
		t.Errorf("FlatMap gave %v", got)
	}
	if got := Distinct([]int{3, 1, 3, 2, 1}); !slices.Equal(got, []int{3, 1, 2}) {
		t.Errorf("Distinct gave %v", got)
	}
	if Map([]int{}, strconv.Itoa) != nil || Filter(numbers, func(int) bool { return false }) != nil {
		t.Error("an empty result is not nil")
	}
}

func TestFindAndCount(t *testing.T) {
	isOdd := func(n int) bool { return n%2 == 1 }
	if got, found := Find([]int{2, 3, 1}, isOdd); got != 3 || !found {
		t.Errorf("Find gave %d, %t", got, found)
	}
	if got, found := Find([]int{2}, isOdd); got != 0 || found {
		t.Errorf("without a match, Find gave %d, %t", got, found)
	}
	if got := Count([]int{2, 3, 1}, isOdd); got != 2 {
		t.Errorf("Count gave %d", got)
	}
}
