<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Holdfast</short>
  <description>Heartbeats and replication between the nodes of a Holdfast cluster.</description>
  <port protocol="tcp" port="7413"/>
  <port protocol="udp" port="7413"/>
</service>
