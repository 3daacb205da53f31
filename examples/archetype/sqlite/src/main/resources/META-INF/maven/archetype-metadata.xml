<?xml version="1.0" encoding="UTF-8"?>
<archetype-descriptor xmlns="https://maven.apache.org/plugins/maven-archetype-plugin/archetype-descriptor/1.1.0" name="balsa-sqlite">
  <requiredProperties>
    <requiredProperty key="package">
      <!-- A group id need not be a Java name. As in JLS 6.1, com.my-firm.3d.new becomes com.my_firm._3d.new_. -->
      <defaultValue>${groupId.replace('-', '_').replaceAll('\b(?=\d)', '_').replaceAll('\b(_|abstract|assert|boolean|break|byte|case|catch|char|class|const|continue|default|do|double|else|enum|extends|false|final|finally|float|for|goto|if|implements|import|instanceof|int|interface|long|native|new|null|package|private|protected|public|return|short|static|strictfp|super|switch|synchronized|this|throw|throws|transient|true|try|void|volatile|while)\b', '$1_')}</defaultValue>
      <validationRegex>\p{javaJavaIdentifierStart}\p{javaJavaIdentifierPart}*(\.\p{javaJavaIdentifierStart}\p{javaJavaIdentifierPart}*)*</validationRegex>
    </requiredProperty>
    <requiredProperty key="className">
      <!--
        The start of each class's name: order-service becomes OrderService. "My" goes in front if that is no Java name, or if
        the project would then hide BalsaServer, JdbcMachine, RemoteClient or TestMachine, which it imports.
      -->
      <defaultValue>#set($name = '')#foreach($word in $artifactId.split('[^A-Za-z0-9]+'))#if($word != '')#set($name = "$name$word.substring(0, 1).toUpperCase()$word.substring(1)")#end#end${name.replaceFirst('^(?=\d|(Balsa|Jdbc|Remote|Test)?$)', 'My')}</defaultValue>
      <validationRegex>\p{javaJavaIdentifierStart}\p{javaJavaIdentifierPart}*</validationRegex>
    </requiredProperty>
  </requiredProperties>
  <fileSets>
    <fileSet filtered="true" packaged="true" encoding="UTF-8">
      <directory>src/main/java</directory>
      <includes>
        <include>*.java</include>
      </includes>
    </fileSet>
    <fileSet filtered="true" packaged="true" encoding="UTF-8">
      <directory>src/test/java</directory>
      <includes>
        <include>__className__*.java</include>
      </includes>
    </fileSet>
    <fileSet>
      <directory>src/main/resources</directory>
    </fileSet>
    <fileSet filtered="true" encoding="UTF-8">
      <directory/>
      <includes>
        <include>.dockerignore</include>
        <include>.gitattributes</include>
        <include>.gitignore</include>
        <include>README.md</include>
      </includes>
    </fileSet>
    <fileSet filtered="true" encoding="UTF-8">
      <directory>deploy</directory>
      <excludes>
        <exclude>balsa-admin</exclude>
        <exclude>jvm.options</exclude>
        <exclude>run-service</exclude>
        <exclude>trial-certificates.sh</exclude>
        <exclude>trial.sh</exclude>
      </excludes>
    </fileSet>
    <fileSet>
      <directory>deploy</directory>
      <includes>
        <include>balsa-admin</include>
        <include>jvm.options</include>
        <include>run-service</include>
        <include>trial-certificates.sh</include>
        <include>trial.sh</include>
      </includes>
    </fileSet>
  </fileSets>
</archetype-descriptor>
