<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.ensemble</groupId>
    <artifactId>ensemble-server</artifactId>
    <version>0.3.0</version>
  </parent>

  <artifactId>ensemble-core</artifactId>
  <name>Ensemble core</name>
  <description>The pure state machines: replication, tree and sessions. Depends on the JDK alone</description>
</project>
