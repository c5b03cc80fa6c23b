<?xml version="1.0" encoding="UTF-8"?>
<!-- Apache Avro's Java library, with which tests/gateway/test_avro_oracle.py compares the schema registry. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>moldau.tests</groupId>
  <artifactId>avro-oracle</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.apache.avro</groupId><artifactId>avro</artifactId><version>1.12.2</version></dependency>
  </dependencies>
</project>
