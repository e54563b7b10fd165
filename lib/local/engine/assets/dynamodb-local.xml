<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE Configure PUBLIC "-//Jetty//Configure//EN" "https://jetty.org/configure_10_0.dtd">
<!--
  Starts DynamoDB Local like its own main class, except for access. That class listens on all interfaces and allows every
  web origin. This configuration listens on loopback, accepts only local host names, and allows no origin.
-->
<Configure id="server" class="org.eclipse.jetty.server.Server">
  <Call name="addConnector">
    <Arg>
      <New class="org.eclipse.jetty.server.ServerConnector">
        <Arg><Ref refid="server"/></Arg>
        <Set name="host"><SystemProperty name="host"/></Set>
        <Set name="port" type="int"><SystemProperty name="port"/></Set>
      </New>
    </Arg>
  </Call>
  <Set name="handler">
    <New class="org.eclipse.jetty.server.handler.ContextHandler">
      <Set name="virtualHosts">
        <Array type="java.lang.String">
          <Item>127.0.0.1</Item>
          <Item>localhost</Item>
        </Array>
      </Set>
      <Set name="handler">
        <New class="software.amazon.dynamodb.services.local.server.LocalDynamoDBServerHandler">
          <Arg>
            <New class="software.amazon.dynamodb.services.local.server.LocalDynamoDBRequestHandler">
              <Arg type="int">0</Arg>
              <Arg type="boolean"><SystemProperty name="inMemory" default="true"/></Arg>
              <Arg><SystemProperty name="dbPath"/></Arg><!-- the folder for the data, unless it is in memory -->
              <Arg type="boolean">true</Arg><!-- one database, whatever the credentials -->
              <Arg type="boolean">false</Arg><!-- no delays -->
            </New>
          </Arg>
          <Arg>none</Arg><!-- the allowed CORS origins -->
        </New>
      </Set>
    </New>
  </Set>
</Configure>
