<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o1" name="stonith-enabled" value="true"/>
        <nvpair id="o2" name="load-threshold" value="10000%"/>
        <nvpair id="o3" name="dc-deadtime" value="5s"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <primitive id="power" class="stonith" type="fence_hosts">
        <instance_attributes id="power-p">
          <nvpair id="power-1" name="socket" value="/var/lib/hosts/fence.sock"/>
          <nvpair id="power-2" name="pcmk_host_list" value="n1 n2 n3"/>
        </instance_attributes>
        <operations><op id="power-o" name="monitor" interval="60s" timeout="60s"/></operations>
      </primitive>
      <group id="web">
        <primitive id="files" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="files-p">
            <nvpair id="files-1" name="device" value="/dev/shared"/>
            <nvpair id="files-2" name="directory" value="/var/www/html"/>
            <nvpair id="files-3" name="fstype" value="ext4"/>
          </instance_attributes>
          <operations><op id="files-o" name="monitor" interval="20s" timeout="60s"/></operations>
        </primitive>
        <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="address-p">
            <nvpair id="address-1" name="ip" value="10.77.0.100"/>
            <nvpair id="address-2" name="cidr_netmask" value="24"/>
          </instance_attributes>
          <operations><op id="address-o" name="monitor" interval="10s" timeout="60s"/></operations>
        </primitive>
        <primitive id="nginx" class="systemd" type="nginx">
          <operations><op id="nginx-o" name="monitor" interval="10s" timeout="100s"/></operations>
        </primitive>
      </group>
      <clone id="cache-clone">
        <meta_attributes id="cache-m">
          <nvpair id="cache-m1" name="promotable" value="true"/>
          <nvpair id="cache-m2" name="notify" value="true"/>
        </meta_attributes>
        <primitive id="cache" class="ocf" provider="heartbeat" type="redis">
          <operations>
            <op id="cache-o1" name="monitor" interval="11s" timeout="60s" role="Unpromoted"/>
            <op id="cache-o2" name="monitor" interval="10s" timeout="60s" role="Promoted"/>
          </operations>
        </primitive>
      </clone>
      <clone id="state-clone">
        <meta_attributes id="state-m"><nvpair id="state-m1" name="promotable" value="true"/></meta_attributes>
        <primitive id="state" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="state-o1" name="monitor" interval="11s" timeout="60s" role="Unpromoted"/>
            <op id="state-o2" name="monitor" interval="10s" timeout="60s" role="Promoted"/>
          </operations>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="cli-ban-web-on-n1" rsc="web" role="Started" node="n1" score="-INFINITY"/>
      <rsc_location id="web-needs-uplink" rsc="web">
        <rule id="uplink-rule" score="-INFINITY"><expression id="uplink-test" attribute="uplink" operation="not_defined"/></rule>
      </rsc_location>
      <rsc_location id="web-on-n2" rsc="web" node="n2" score="50"/>
      <rsc_location id="cache-on-n1" rsc="cache-clone" role="Promoted" node="n1" score="50"/>
      <rsc_location id="state-on-n2" rsc="state-clone" role="Promoted" node="n2" score="50"/>
      <rsc_ticket id="web-needs-site" rsc="web" ticket="site" loss-policy="stop"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults"><nvpair id="defaults-1" name="resource-stickiness" value="10"/></meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="op-defaults"><nvpair id="op-defaults-1" name="timeout" value="120s"/></meta_attributes>
    </op_defaults>
  </configuration>
  <status/>
</cib>
