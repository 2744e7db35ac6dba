package main

import "testing"

func BenchmarkHandle(b *testing.B) {
	for i := 0; i < b.N; i++ {
		Handle(request)
	}
}
