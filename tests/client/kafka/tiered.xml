<?xml version="1.0" encoding="UTF-8"?>
<!-- The tests of Apache Kafka's storage module. They have LocalTieredStorage, a plugin that copies segments to a
     directory, with which Kafka is the oracle of tests/tiered. The version must be that of pom.xml. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>moldau.tests</groupId>
  <artifactId>kafka-tiered</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka-storage</artifactId><version>4.3.1</version>
      <classifier>test</classifier>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>
</project>
