<!-- Automatic NameNode failover. Run `hdfs zkfc -formatZK` once, unless you migrated ZooKeeper's data. -->
<configuration>
  <property>
    <name>dfs.ha.automatic-failover.enabled</name>
    <value>true</value>
  </property>
  <property>
    <name>ha.zookeeper.quorum</name>
    <value>zk-1:2181,zk-2:2181,zk-3:2181</value>
  </property>
</configuration>
