// A small order service. The variable VARIANT plants a regression: "audit" adds a function that
// takes about a fifth more time, and "double" makes everything twice as slow.
package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	_ "net/http/pprof"
	"os"
	"sort"
	"strings"
)

type Item struct {
	SKU   string
	Cents int
}

var (
	variant = os.Getenv("VARIANT")
	request = sampleRequest()
	calls   int
)

func sampleRequest() []byte {
	items := make([]Item, 200)
	for i := range items {
		items[i] = Item{fmt.Sprintf("sku-%d", i*7919%1000), i * 31 % 977}
	}
	body, _ := json.Marshal(items)
	return body
}

func Parse(body []byte) (items []Item) {
	_ = json.Unmarshal(body, &items)
	return items
}

func Rank(items []Item) {
	sort.Slice(items, func(a, b int) bool { return items[a].SKU < items[b].SKU })
}

func Receipt(items []Item) [32]byte {
	var text strings.Builder
	for _, item := range items {
		fmt.Fprintf(&text, "%s %.2f\n", item.SKU, float64(item.Cents)/100)
	}
	return sha256.Sum256([]byte(text.String()))
}

// Audit repeats the work of a request. Every fifth request gets one, which adds 20% on any machine.
func Audit(body []byte) [32]byte {
	var items []Item
	_ = json.Unmarshal(body, &items)
	sort.Slice(items, func(a, b int) bool { return items[a].SKU < items[b].SKU })
	var text strings.Builder
	for _, item := range items {
		fmt.Fprintf(&text, "%s %.2f\n", item.SKU, float64(item.Cents)/100)
	}
	return sha256.Sum256([]byte(text.String()))
}

func Handle(body []byte) {
	rounds := 1
	if variant == "double" {
		rounds = 2
	}
	for range rounds {
		items := Parse(body)
		Rank(items)
		Receipt(items)
	}
	if calls++; variant == "audit" && calls%5 == 0 {
		Audit(body)
	}
}

// Prints the address of its pprof endpoint, and works until it is killed.
func main() {
	listener, _ := net.Listen("tcp", "127.0.0.1:0")
	fmt.Println(listener.Addr())
	go http.Serve(listener, nil)
	for {
		Handle(request)
	}
}
