// Type-checks Go's standard library, and writes a heap profile after each package. See run.ts.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"log"
	"os"
	"runtime"
	"runtime/pprof"
)

// The arguments are the output folder and the packages.
func main() {
	runtime.MemProfileRate = 64 << 10
	checker := importer.ForCompiler(token.NewFileSet(), "source", nil)
	for number, path := range os.Args[2:] {
		if _, err := checker.Import(path); err != nil {
			log.Print(err)
		}
		runtime.GC()
		file, err := os.Create(fmt.Sprintf("%s/%04d.pprof", os.Args[1], number))
		if err != nil {
			log.Fatal(err)
		}
		pprof.WriteHeapProfile(file)
		file.Close()
	}
}
