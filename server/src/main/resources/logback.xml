<!--
  One line for each event, key=value, so that machines read it as well as people. The message is the last value, and
  goes on to the end of the line; an exception behind it is folded into the same line.
-->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <conversionRule conversionWord="values" class="dev.ensemble.server.process.LogValues"/>
  <appender name="err" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>time=%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX, UTC} level=%level logger=%logger{0} thread=%thread %values msg=%replace(%replace(%msg %ex){'\s*[\r\n]+\s*',' | '}){'[\p{Cc}\u2028-\u202e\u2066-\u2069&amp;&amp;[^\t]]','?'}%nopex%n</pattern>
    </encoder>
  </appender>
  <root level="INFO">
    <appender-ref ref="err"/>
  </root>
</configuration>
