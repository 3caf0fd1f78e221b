// Registers an address until standard input ends, and prints all addresses whenever they change.
package main

import (
	"errors"
	"fmt"
	"log"
	"math/rand"
	"net/url"
	"os"
	"sort"
	"strings"
	"time"

	"examples/internal/example"
	"github.com/go-zookeeper/zk"
)

const service = "/examples/go/instances"

func main() {
	conn := example.Connect("ADDRESS", nil)
	defer conn.Close()
	// The name is unique, so that a restarted instance does not mistake its predecessor's znode for its own.
	znode := fmt.Sprintf("%s/%s@%x", service, url.QueryEscape(os.Args[2]), rand.Uint64())
	go func() {
		for {
			if err := registerAndWatch(conn, znode); err != nil {
				log.Println("retrying after:", err)
				time.Sleep(time.Second)
			}
		}
	}()
	example.AwaitEndOfInput()
}

// registerAndWatch returns when the instances have changed or the session has expired.
func registerAndWatch(conn *zk.Conn, znode string) error {
	if err := example.EnsurePath(conn, service); err != nil {
		return err
	}
	_, err := conn.Create(znode, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
	if err != nil && !errors.Is(err, zk.ErrNodeExists) {
		return err
	}
	names, _, changed, err := conn.ChildrenW(service)
	if err != nil {
		return err
	}
	for i, name := range names {
		if names[i], err = url.QueryUnescape(strings.Split(name, "@")[0]); err != nil {
			return err
		}
	}
	sort.Strings(names)
	fmt.Printf("instances: [%s]\n", strings.Join(names, ", "))
	<-changed
	return nil
}
