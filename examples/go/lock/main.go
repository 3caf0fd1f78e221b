// Holds a lock until standard input ends, and appends each input line to a shared ledger file.
//
// A holder that is paused can lose the lock without noticing. So it sends a fencing token with
// every write, and the ledger rejects a token that is lower than one it has already seen.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"syscall"

	"examples/internal/example"
)

func main() {
	conn := example.Connect("LEDGER_FILE", nil)
	defer conn.Close() // Closing the session deletes its znode, which releases the lock.

	// zk.Lock does the same, but does not reveal the znode that the token comes from.
	fmt.Println("waiting for the lock")
	znode, err := example.Enqueue(conn, "/examples/go/lock")
	check(err)
	check(example.AwaitFirst(conn, znode))
	_, stat, err := conn.Get(znode)
	check(err)
	token := stat.Czxid // Each later holder has a higher one.
	fmt.Println("acquired the lock with token", token)

	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		if !appendLine(os.Args[2], token, input.Text()) {
			fmt.Println("rejected: the lock has a newer holder")
			return
		}
		fmt.Println("written")
	}
}

// appendLine stands for the protected system, which must compare the token and write in one step.
func appendLine(ledger string, token int64, text string) bool {
	file, err := os.OpenFile(ledger, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	check(err)
	defer file.Close()
	check(syscall.Flock(int(file.Fd()), syscall.LOCK_EX))
	for lines := bufio.NewScanner(file); lines.Scan(); {
		var seen int64
		_, err := fmt.Sscan(lines.Text(), &seen)
		check(err)
		if seen > token {
			return false
		}
	}
	_, err = fmt.Fprintln(file, token, text)
	check(err)
	return true
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
