<?xml version="1.0" encoding="UTF-8"?>
<!--
  Turns ordinary files into an archetype's Velocity templates. All their text is quoted, so that "$" and "#" stay, apart from
  the names that differ between projects. The POMs of both archetypes run this file.
-->
<project name="templates">
  <dirname property="templates.dir" file="${ant.file.templates}"/>

  <!-- Copies Java files without their license header, into the project's package. "Sample" becomes its className. -->
  <macrodef name="java-templates">
    <attribute name="from"/>
    <attribute name="includes"/>
    <attribute name="to"/>
    <sequential>
      <copy todir="@{to}" encoding="UTF-8" overwrite="true">
        <fileset dir="@{from}" includes="@{includes}"/>
        <firstmatchmapper>
          <globmapper from="Sample*" to="__className__*"/>
          <identitymapper/>
        </firstmatchmapper>
        <filterchain>
          <tokenfilter>
            <filetokenizer/>
            <replaceregex pattern="\A.*?^package [\w.]+;(.*)\z" flags="sm" replace="package dev.balsa.examples.sample;\1"/>
            <replaceregex pattern="\A(.*)\z" flags="s" replace="#[[\1]]#"/>
            <replacestring from="dev.balsa.examples.sample" to="]]#$${package}#[["/>
            <replacestring from="Sample" to="]]#$${className}#[["/>
          </tokenfilter>
        </filterchain>
      </copy>
    </sequential>
  </macrodef>

  <!-- Copies src/main/shared. "client" is the class that calls the service with TLS, and its options, as Velocity text. -->
  <macrodef name="shared-templates">
    <attribute name="client"/>
    <attribute name="to"/>
    <sequential>
      <!-- These are no templates, because generating would give them CRLF line endings on Windows. -->
      <property name="verbatim" value="deploy/balsa-admin deploy/jvm.options deploy/run-service deploy/trial-certificates.sh deploy/trial.sh"/>
      <copy todir="@{to}" overwrite="true">
        <fileset dir="${templates.dir}/src/main/shared" includes="${verbatim}"/>
      </copy>
      <copy todir="@{to}" encoding="UTF-8" overwrite="true">
        <fileset dir="${templates.dir}/src/main/shared" excludes="${verbatim}" defaultexcludes="false"/>
        <filterchain>
          <tokenfilter>
            <filetokenizer/>
            <replaceregex pattern="\A(.*)\z" flags="s" replace="#[[\1]]#"/>
            <replacestring from="__groupId__" to="]]#$${groupId}#[["/>
            <replacestring from="__artifactId__" to="]]#$${artifactId}#[["/>
            <!-- An image's name has lower-case letters and digits, with single separators between them. -->
            <replacestring from="__image__"
                           to="]]#$${artifactId.toLowerCase().replaceAll('[^a-z0-9]+', ' ').trim().replace(' ', '-')}#[["/>
            <replacestring from="__client__" to="]]#$${package}.@{client}#[["/>
            <replacestring from="@project.version@" to="${balsa.version}"/>
            <replacestring from="@netty.version@" to="${netty.version}"/>
            <replacestring from="@maven-dependency-plugin.version@" to="${maven-dependency-plugin.version}"/>
          </tokenfilter>
        </filterchain>
      </copy>
    </sequential>
  </macrodef>

  <target name="tutorial">
    <property name="main" location="${templates.dir}/../locks/src/main/java/dev/balsa/examples/locks"/>
    <property name="locks.tests" location="${templates.dir}/../locks/src/test/java/dev/balsa/examples/locks"/>
    <java-templates from="${main}" includes="Locks.java LockService.java" to="${templates}/src/main/java"/>
    <java-templates from="${locks.tests}" includes="LockClient.java TlsClient.java" to="${templates}/src/main/java"/>
    <java-templates from="${locks.tests}" includes="LocksTest.java" to="${templates}/src/test/java"/>
    <shared-templates client="TlsClient" to="${templates}"/>
  </target>

  <target name="sqlite">
    <property name="sample" location="${templates.dir}/sqlite/src/test/java/dev/balsa/examples/sample"/>
    <java-templates from="${sample}" includes="*Api.java *Machine.java *Server.java *Client.java" to="${templates}/src/main/java"/>
    <java-templates from="${sample}" includes="Sample*Test.java" to="${templates}/src/test/java"/>
    <copy todir="${templates}/src/main/resources">
      <fileset dir="${templates.dir}/sqlite/src/test/resources" includes="db/**"/>
    </copy>
    <shared-templates client="$${className}Client --tls=." to="${templates}"/>
  </target>
</project>
