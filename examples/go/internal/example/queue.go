package example

import (
	"errors"
	"path"
	"slices"
	"sort"

	"github.com/go-zookeeper/zk"
)

// Enqueue adds an ephemeral sequential znode below parent, and returns its path.
func Enqueue(conn *zk.Conn, parent string) (string, error) {
	if err := EnsurePath(conn, parent); err != nil {
		return "", err
	}
	return conn.CreateProtectedEphemeralSequential(parent+"/lock-", nil, zk.WorldACL(zk.PermAll))
}

// AwaitFirst returns once the znode has the lowest sequence number among its siblings, which makes
// its owner the lock holder or the leader. It watches only its predecessor, so that a release wakes
// one client and not all of them.
func AwaitFirst(conn *zk.Conn, znode string) error {
	parent := path.Dir(znode)
	sequence := func(name string) string { return name[len(name)-10:] }
	for {
		names, _, err := conn.Children(parent)
		if err != nil {
			return err
		}
		sort.Slice(names, func(a, b int) bool { return sequence(names[a]) < sequence(names[b]) })
		position := slices.Index(names, path.Base(znode))
		if position < 0 {
			return zk.ErrNoNode
		}
		if position == 0 {
			return nil
		}
		_, _, changed, err := conn.GetW(parent + "/" + names[position-1])
		if err == nil {
			<-changed
		} else if !errors.Is(err, zk.ErrNoNode) {
			return err
		}
	}
}
