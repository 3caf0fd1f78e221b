<!-- Also set HBASE_MANAGES_ZK=false in hbase-env.sh. HBase asks for a session timeout of 90 s; to grant it, set maxSessionTimeout=90000 on the members. -->
<configuration>
  <property>
    <name>hbase.cluster.distributed</name>
    <value>true</value>
  </property>
  <property>
    <name>hbase.zookeeper.quorum</name>
    <value>zk-1:2181,zk-2:2181,zk-3:2181</value>
  </property>
</configuration>
