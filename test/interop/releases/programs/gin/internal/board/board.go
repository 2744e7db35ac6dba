// Package board lists the next departures from a stop.
package board

import (
	"fmt"
	"slices"
	"time"
	_ "time/tzdata"

	"example.com/transit/internal/network"
)

const maxRows = 300

var zone, _ = time.LoadLocation("Europe/Berlin")

type Departure struct {
	Line    string `json:"line"`
	Towards string `json:"towards"`
	Time    string `json:"time"`
	Wait    string `json:"wait"`
	at      time.Time
}

func Departures(city *network.Network, stop *network.Stop) []Departure {
	now := time.Now()
	rows := upcoming(city, stop, now)
	slices.SortFunc(rows, func(a, b Departure) int { return a.at.Compare(b.at) })
	rows = rows[:min(len(rows), maxRows)]
	for i := range rows {
		rows[i].Time = clock(rows[i].at)
		rows[i].Wait = fmt.Sprintf("in %.0f min", rows[i].at.Sub(now).Minutes())
	}
	return rows
}

func upcoming(city *network.Network, stop *network.Stop, now time.Time) (rows []Departure) {
	for _, link := range stop.Links {
		headway := time.Duration(link.Headway) * time.Second
		for at := now.Truncate(headway).Add(headway); at.Sub(now) < 24*time.Hour; at = at.Add(headway) {
			rows = append(rows, Departure{Line: link.Line, Towards: city.Stops[link.To].Name, at: at})
		}
	}
	return rows
}

func clock(at time.Time) string {
	return at.In(zone).Format("Mon 15:04")
}
