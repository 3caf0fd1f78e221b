// Checks a history of ZooKeeper requests for linearizability with Porcupine.
//
// The history is read from standard input, one JSON object per line; ClientHistory.java writes it.
// The last line of the output is "Ok", "Illegal" or, if the search took too long, "Unknown".
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

type request struct {
	Path     string
	Outcome  string // READ, WRITTEN, BAD_VERSION or UNKNOWN
	Value    string // written or read
	Expected int    // the version that a write requires, or -1
	Version  int    // in the reply
	Start    int64
	End      int64
}

type znode struct {
	version int
	value   string
}

// step returns the states that a znode can have after a request: none if the reply is impossible.
func step(state, input, _ any) []any {
	before, r := state.(znode), input.(request)
	after := znode{before.version + 1, r.Value}
	matches := r.Expected == -1 || r.Expected == before.version
	switch {
	case r.Outcome == "READ" && before == znode{r.Version, r.Value}:
		return []any{before}
	case r.Outcome == "WRITTEN" && matches && after.version == r.Version:
		return []any{after}
	case r.Outcome == "UNKNOWN" && matches:
		return []any{before, after}
	case (r.Outcome == "BAD_VERSION" || r.Outcome == "UNKNOWN") && !matches:
		return []any{before}
	}
	return nil
}

func main() {
	byPath := map[string][]porcupine.Operation{}
	for lines := json.NewDecoder(os.Stdin); lines.More(); {
		var r request
		if err := lines.Decode(&r); err != nil {
			log.Fatal(err)
		}
		byPath[r.Path] = append(byPath[r.Path], porcupine.Operation{Input: r, Call: r.Start, Return: r.End})
	}
	model := porcupine.NondeterministicModel{
		Init: func() []any { return []any{znode{0, "0"}} },
		Step: step,
	}
	for path, history := range byPath {
		if result := porcupine.CheckOperationsTimeout(model.ToModel(), history, 5*time.Minute); result != porcupine.Ok {
			fmt.Printf("%d requests to %s\n%s\n", len(history), path, result)
			return
		}
	}
	fmt.Println(porcupine.Ok)
}
