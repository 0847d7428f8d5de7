<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Holdfast witness</short>
  <description>Heartbeats and votes between a Holdfast cluster and its witness.</description>
  <port protocol="tcp" port="7414"/>
  <port protocol="udp" port="7414"/>
</service>
