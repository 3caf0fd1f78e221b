<!-- Put into config.d. Do not enable use_xid_64 or pass_opentelemetry_tracing_context, which only ClickHouse Keeper supports. -->
<clickhouse>
  <zookeeper>
    <node><host>zk-1</host><port>2181</port></node>
    <node><host>zk-2</host><port>2181</port></node>
    <node><host>zk-3</host><port>2181</port></node>
  </zookeeper>
</clickhouse>
