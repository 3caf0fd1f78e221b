<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.ensemble</groupId>
    <artifactId>ensemble-server</artifactId>
    <version>0.3.0</version>
  </parent>

  <artifactId>ensemble-migration</artifactId>
  <name>Ensemble migration</name>
  <description>Live migration from ZooKeeper: its peer protocol and the mirror</description>

  <dependencies>
    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-node</artifactId>
      <version>${project.version}</version>
    </dependency>

    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-storage</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-node</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
