# Patroni uses its ttl (30 s) as the session timeout, which must not exceed the members' maxSessionTimeout.
zookeeper:
  hosts: [zk-1:2181, zk-2:2181, zk-3:2181]
