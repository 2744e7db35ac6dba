// Package routing finds the fastest journey between two stops.
package routing

import (
	"container/heap"
	"fmt"
	"slices"

	"example.com/transit/internal/network"
)

type Journey struct {
	Seconds int      `json:"seconds"`
	Steps   []string `json:"steps"`
}

type arrival struct {
	stop, from, seconds int
	line                string
}

type queue []arrival

func (q queue) Len() int           { return len(q) }
func (q queue) Less(i, j int) bool { return q[i].seconds < q[j].seconds }
func (q queue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(x any)        { *q = append(*q, x.(arrival)) }
func (q *queue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

func Plan(city *network.Network, from, to *network.Stop) Journey {
	reached := explore(city, from.ID, to.ID)
	return Journey{Seconds: reached[to.ID].seconds, Steps: describe(city, reached, to.ID)}
}

func explore(city *network.Network, from, to int) map[int]arrival {
	reached := map[int]arrival{}
	open := &queue{{stop: from, from: -1}}
	for open.Len() > 0 {
		at := heap.Pop(open).(arrival)
		if _, done := reached[at.stop]; done {
			continue
		}
		reached[at.stop] = at
		if at.stop == to {
			break
		}
		for _, link := range city.Stops[at.stop].Links {
			if _, done := reached[link.To]; done {
				continue
			}
			seconds := at.seconds + link.Seconds
			if link.Line != at.line {
				seconds += link.Headway / 2
			}
			heap.Push(open, arrival{link.To, at.stop, seconds, link.Line})
		}
	}
	return reached
}

func describe(city *network.Network, reached map[int]arrival, to int) (steps []string) {
	for at, ok := reached[to]; ok && at.from >= 0; at, ok = reached[at.from] {
		steps = append(steps, fmt.Sprintf("Take %s to %s", at.line, city.Stops[at.stop].Name))
	}
	slices.Reverse(steps)
	return steps
}
