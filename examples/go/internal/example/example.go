// Package example has what all examples share: their arguments and the connection.
package example

import (
	"errors"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

// Connect connects to the hosts in the first argument, after checking that there is a second one.
// onEvent is called on connection state changes, and must not block.
func Connect(second string, onEvent func(zk.Event)) *zk.Conn {
	if len(os.Args) != 3 {
		log.Fatalf("expected the arguments: HOSTS %s", second)
	}
	conn, _, err := zk.Connect(strings.Split(os.Args[1], ","), 15*time.Second,
		zk.WithLogInfo(false), zk.WithEventCallback(onEvent))
	if err != nil {
		log.Fatal(err)
	}
	return conn
}

// EnsurePath creates a znode and its missing parents.
func EnsurePath(conn *zk.Conn, path string) error {
	current := ""
	for _, name := range strings.Split(path, "/")[1:] {
		current += "/" + name
		_, err := conn.Create(current, nil, 0, zk.WorldACL(zk.PermAll))
		if err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return err
		}
	}
	return nil
}

// AwaitEndOfInput returns when standard input ends, with Ctrl-D.
func AwaitEndOfInput() {
	_, _ = io.Copy(io.Discard, os.Stdin)
}
