<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="2" epoch="7" num_updates="24" cib-last-written="Fri Dec 25 18:46:27 2026" update-origin="n3" update-client="cibadmin" update-user="root" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="options-load-threshold" name="load-threshold" value="10000%"/>
        <nvpair id="options-dc-deadtime" name="dc-deadtime" value="5s"/>
        <nvpair id="options-cluster-name" name="cluster-name" value="shop"/>
        <nvpair id="cib-bootstrap-options-maintenance-mode" name="maintenance-mode" value="false"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-a3f44794f94"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
      </cluster_property_set>
      <cluster_property_set id="redis_replication">
        <nvpair id="redis_replication-cache_REPL_INFO" name="cache_REPL_INFO" value="n1"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_hosts">
        <instance_attributes id="power-params">
          <nvpair id="power-params-socket" name="socket" value="/var/lib/hosts/fence.sock"/>
          <nvpair id="power-params-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3"/>
        </instance_attributes>
        <operations>
          <op id="power-monitor-60s" name="monitor" interval="60s" timeout="60s"/>
        </operations>
      </primitive>
      <group id="web">
        <primitive id="files" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="files-params">
            <nvpair id="files-params-device" name="device" value="/dev/shared"/>
            <nvpair id="files-params-directory" name="directory" value="/var/www/html"/>
            <nvpair id="files-params-fstype" name="fstype" value="ext4"/>
          </instance_attributes>
          <operations>
            <op id="files-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
          </operations>
        </primitive>
        <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="address-params">
            <nvpair id="address-params-ip" name="ip" value="10.77.0.100"/>
            <nvpair id="address-params-cidr_netmask" name="cidr_netmask" value="24"/>
          </instance_attributes>
          <operations>
            <op id="address-monitor-10s" name="monitor" interval="10s" timeout="60s"/>
          </operations>
        </primitive>
        <primitive id="nginx" class="systemd" type="nginx">
          <operations>
            <op id="nginx-monitor-10s" name="monitor" interval="10s" timeout="100s"/>
          </operations>
        </primitive>
      </group>
      <clone id="cache-clone">
        <meta_attributes id="cache-clone-meta">
          <nvpair id="cache-clone-meta-promotable" name="promotable" value="true"/>
          <nvpair id="cache-clone-meta-notify" name="notify" value="true"/>
        </meta_attributes>
        <primitive id="cache" class="ocf" provider="heartbeat" type="redis">
          <operations>
            <op id="cache-monitor-11s" name="monitor" interval="11s" timeout="60s" role="Unpromoted"/>
            <op id="cache-monitor-10s" name="monitor" interval="10s" timeout="60s" role="Promoted"/>
          </operations>
        </primitive>
      </clone>
      <clone id="state-clone">
        <meta_attributes id="state-clone-meta">
          <nvpair id="state-clone-meta-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="state" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="state-monitor-11s" name="monitor" interval="11s" timeout="60s" role="Unpromoted"/>
            <op id="state-monitor-10s" name="monitor" interval="10s" timeout="60s" role="Promoted"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="later" class="ocf" provider="pacemaker" type="Dummy">
        <operations>
          <op id="later-monitor-10s" name="monitor" interval="10s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="web-needs-uplink" rsc="web">
        <rule id="web-needs-uplink-rule" score="-INFINITY">
          <expression id="web-needs-uplink-rule-expr" attribute="uplink" operation="not_defined"/>
        </rule>
      </rsc_location>
      <rsc_location id="web-on-n2" rsc="web" node="n2" score="50"/>
      <rsc_location id="cache-on-n1" rsc="cache-clone" role="Promoted" node="n1" score="50"/>
      <rsc_location id="state-on-n2" rsc="state-clone" role="Promoted" node="n2" score="50"/>
      <rsc_location id="cli-ban-web-on-n1" rsc="web" node="n1" score="-INFINITY"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults-resource">
        <nvpair id="defaults-resource-resource-stickiness" name="resource-stickiness" value="10"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="defaults-op">
        <nvpair id="defaults-op-timeout" name="timeout" value="120s"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.16.1"/>
          <nvpair id="status-2-master-cache" name="master-cache" value="2"/>
          <nvpair id="status-2-master-state" name="master-state" value="10"/>
          <nvpair id="status-2-uplink" name="uplink" value="1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="power" type="fence_hosts" class="stonith">
            <lrm_rsc_op id="power_last_0" operation_key="power_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;1:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="8" rc-code="7" op-status="0" interval="0" last-rc-change="1798224347" op-digest="bf79dc2769fd638ca542844d9a72fa63"/>
          </lrm_resource>
          <lrm_resource id="address" type="IPaddr2" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="address_last_0" operation_key="address_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;3:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1798224347" op-digest="a59c6e79e2426dd00cc16aa902157f52"/>
            <lrm_rsc_op id="address_last_failure_0" operation_key="address_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;3:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1798224347" op-digest="a59c6e79e2426dd00cc16aa902157f52"/>
            <lrm_rsc_op id="address_monitor_10000" operation_key="address_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="8:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;8:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="33" rc-code="0" op-status="0" interval="10000" last-rc-change="1798224389" op-digest="6c88453dbdcfcc6a88accc0eaf62c487"/>
          </lrm_resource>
          <lrm_resource id="files" type="Filesystem" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="files_last_0" operation_key="files_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;2:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="13" rc-code="0" op-status="0" interval="0" last-rc-change="1798224347" op-digest="65002dd82b1b50a22b14cc8d596cda82"/>
            <lrm_rsc_op id="files_last_failure_0" operation_key="files_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;2:0:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="13" rc-code="0" op-status="0" interval="0" last-rc-change="1798224347" op-digest="65002dd82b1b50a22b14cc8d596cda82"/>
            <lrm_rsc_op id="files_monitor_20000" operation_key="files_monitor_20000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;5:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="32" rc-code="0" op-status="0" interval="20000" last-rc-change="1798224389" op-digest="ec4a5f7a73b7868baf1ba3641c53801c"/>
          </lrm_resource>
          <lrm_resource id="nginx" type="nginx" class="systemd">
            <lrm_rsc_op id="nginx_last_0" operation_key="nginx_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;1:1:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="17" rc-code="0" op-status="0" interval="0" last-rc-change="1798224348" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="nginx_last_failure_0" operation_key="nginx_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;1:1:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="17" rc-code="0" op-status="0" interval="0" last-rc-change="1798224348" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="nginx_monitor_10000" operation_key="nginx_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="11:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;11:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="34" rc-code="0" op-status="0" interval="10000" last-rc-change="1798224389" op-digest="2d296eeac3e5f7d1cfdb1557b8eb3457"/>
          </lrm_resource>
          <lrm_resource id="cache" type="redis" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="cache_last_0" operation_key="cache_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;2:1:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="22" rc-code="0" op-status="0" interval="0" last-rc-change="1798224348" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-secure-params="  user  " op-secure-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="cache_last_failure_0" operation_key="cache_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;2:1:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="22" rc-code="0" op-status="0" interval="0" last-rc-change="1798224348" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="cache_monitor_11000" operation_key="cache_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="18:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;18:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="35" rc-code="0" op-status="0" interval="11000" last-rc-change="1798224389" op-digest="873ed4f07792aa8ff18f3254244675ea" op-secure-params="  user  " op-secure-digest="873ed4f07792aa8ff18f3254244675ea"/>
          </lrm_resource>
          <lrm_resource id="state" type="Stateful" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="state_last_0" operation_key="state_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:2:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:8;1:2:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="30" rc-code="8" op-status="0" interval="0" last-rc-change="1798224350" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart="  state  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="state_last_failure_0" operation_key="state_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:2:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:8;1:2:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="30" rc-code="8" op-status="0" interval="0" last-rc-change="1798224350" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="state_monitor_10000" operation_key="state_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="55:11:8:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:8;55:11:8:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="36" rc-code="8" op-status="0" interval="10000" last-rc-change="1798224390" op-digest="873ed4f07792aa8ff18f3254244675ea"/>
          </lrm_resource>
          <lrm_resource id="later" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="later_last_0" operation_key="later_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;2:2:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n2" call-id="31" rc-code="7" op-status="0" interval="0" last-rc-change="1798224350" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart="  state  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-secure-params="  passwd  " op-secure-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="1" uname="n1" crmd="online" in_ccm="true" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="power" type="fence_hosts" class="stonith">
            <lrm_rsc_op id="power_last_0" operation_key="power_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;1:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="35" rc-code="0" op-status="0" interval="0" last-rc-change="1798224390" op-digest="bf79dc2769fd638ca542844d9a72fa63"/>
            <lrm_rsc_op id="power_monitor_60000" operation_key="power_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;2:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="36" rc-code="0" op-status="0" interval="60000" last-rc-change="1798224390" op-digest="a9516916514f600030e5f42ca4904a94"/>
          </lrm_resource>
          <lrm_resource id="files" type="Filesystem" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="files_last_0" operation_key="files_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:4:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;2:4:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1798224359" op-digest="65002dd82b1b50a22b14cc8d596cda82"/>
          </lrm_resource>
          <lrm_resource id="nginx" type="nginx" class="systemd">
            <lrm_rsc_op id="nginx_last_0" operation_key="nginx_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;2:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="16" rc-code="7" op-status="0" interval="0" last-rc-change="1798224360" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="address" type="IPaddr2" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="address_last_0" operation_key="address_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;1:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="21" rc-code="7" op-status="0" interval="0" last-rc-change="1798224361" op-digest="a59c6e79e2426dd00cc16aa902157f52"/>
          </lrm_resource>
          <lrm_resource id="cache" type="redis" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="cache_last_0" operation_key="cache_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:8;3:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="26" rc-code="8" op-status="0" interval="0" last-rc-change="1798224361" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-secure-params="  user  " op-secure-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="cache_last_failure_0" operation_key="cache_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:8;3:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="26" rc-code="8" op-status="0" interval="0" last-rc-change="1798224361" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="cache_monitor_10000" operation_key="cache_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="23:11:8:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:8;23:11:8:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="32" rc-code="8" op-status="0" interval="10000" last-rc-change="1798224391" op-digest="873ed4f07792aa8ff18f3254244675ea" op-secure-params="  user  " op-secure-digest="873ed4f07792aa8ff18f3254244675ea"/>
          </lrm_resource>
          <lrm_resource id="state" type="Stateful" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="state_last_0" operation_key="state_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;4:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="27" rc-code="0" op-status="0" interval="0" last-rc-change="1798224362" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart="  state  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="state_last_failure_0" operation_key="state_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;4:5:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="27" rc-code="0" op-status="0" interval="0" last-rc-change="1798224362" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="state_monitor_11000" operation_key="state_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="58:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;58:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="33" rc-code="0" op-status="0" interval="11000" last-rc-change="1798224389" op-digest="873ed4f07792aa8ff18f3254244675ea"/>
          </lrm_resource>
          <lrm_resource id="later" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="later_last_0" operation_key="later_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:6:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;1:6:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="31" rc-code="0" op-status="0" interval="0" last-rc-change="1798224363" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart="  state  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-secure-params="  passwd  " op-secure-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="later_last_failure_0" operation_key="later_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:6:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;1:6:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="31" rc-code="0" op-status="0" interval="0" last-rc-change="1798224363" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="later_monitor_10000" operation_key="later_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="72:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;72:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n1" call-id="34" rc-code="0" op-status="0" interval="10000" last-rc-change="1798224390" op-digest="0e121d086272acfe9236910e5fe2e8cd" op-secure-params="  passwd  " op-secure-digest="0e121d086272acfe9236910e5fe2e8cd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.16.1"/>
          <nvpair id="status-1-master-cache" name="master-cache" value="2"/>
          <nvpair id="status-1-master-state" name="master-state" value="5"/>
          <nvpair id="status-1-uplink" name="uplink" value="1"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="3" uname="n3" crmd="online" in_ccm="true" join="member" expected="member">
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-.feature-set" name="#feature-set" value="3.16.1"/>
          <nvpair id="status-3-master-cache" name="master-cache" value="2"/>
          <nvpair id="status-3-master-state" name="master-state" value="5"/>
          <nvpair id="status-3-uplink" name="uplink" value="1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="power" type="fence_hosts" class="stonith">
            <lrm_rsc_op id="power_last_0" operation_key="power_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:8:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;1:8:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="8" rc-code="7" op-status="0" interval="0" last-rc-change="1798224381" op-digest="bf79dc2769fd638ca542844d9a72fa63"/>
          </lrm_resource>
          <lrm_resource id="files" type="Filesystem" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="files_last_0" operation_key="files_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:8:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;2:8:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1798224382" op-digest="65002dd82b1b50a22b14cc8d596cda82"/>
          </lrm_resource>
          <lrm_resource id="nginx" type="nginx" class="systemd">
            <lrm_rsc_op id="nginx_last_0" operation_key="nginx_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;2:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="16" rc-code="7" op-status="0" interval="0" last-rc-change="1798224383" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="address" type="IPaddr2" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="address_last_0" operation_key="address_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;1:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="21" rc-code="7" op-status="0" interval="0" last-rc-change="1798224383" op-digest="a59c6e79e2426dd00cc16aa902157f52"/>
          </lrm_resource>
          <lrm_resource id="cache" type="redis" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="cache_last_0" operation_key="cache_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;3:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="26" rc-code="0" op-status="0" interval="0" last-rc-change="1798224384" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-secure-params="  user  " op-secure-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="cache_last_failure_0" operation_key="cache_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;3:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="26" rc-code="0" op-status="0" interval="0" last-rc-change="1798224384" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="cache_monitor_11000" operation_key="cache_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="26:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;26:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="32" rc-code="0" op-status="0" interval="11000" last-rc-change="1798224389" op-digest="873ed4f07792aa8ff18f3254244675ea" op-secure-params="  user  " op-secure-digest="873ed4f07792aa8ff18f3254244675ea"/>
          </lrm_resource>
          <lrm_resource id="state" type="Stateful" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="state_last_0" operation_key="state_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;4:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="27" rc-code="0" op-status="0" interval="0" last-rc-change="1798224384" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart="  state  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="state_last_failure_0" operation_key="state_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;4:9:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="27" rc-code="0" op-status="0" interval="0" last-rc-change="1798224384" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="state_monitor_11000" operation_key="state_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="61:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:0;61:11:0:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="33" rc-code="0" op-status="0" interval="11000" last-rc-change="1798224389" op-digest="873ed4f07792aa8ff18f3254244675ea"/>
          </lrm_resource>
          <lrm_resource id="later" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="later_last_0" operation_key="later_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:10:7:a1864451-1d28-499a-8440-fa4ae3244f5f" transition-magic="0:7;1:10:7:a1864451-1d28-499a-8440-fa4ae3244f5f" on_node="n3" call-id="31" rc-code="7" op-status="0" interval="0" last-rc-change="1798224385" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart="  state  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-secure-params="  passwd  " op-secure-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
