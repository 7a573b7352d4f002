using Hive.Etcd.Budgets;
using Hive.Etcd.Http;
using Hive.Etcd.Rpc;
using Hive.Etcd.Services.Watch;
using Hive.Platform;
using Hive.Queen;
using Microsoft.AspNetCore.Http;

namespace Hive.Etcd.Metrics;

/// <summary>
/// <c>/metrics</c> in Prometheus' text format. Metrics with the same meaning have etcd's names, so
/// that dashboards and alerts for etcd continue to work.
/// </summary>
internal sealed class MetricsPage(
    IQueen queen, EtcdServerOptions options, RpcCounters counters, WatchGauge watches, ClientBudgets budgets)
{
    public async Task ServeAsync(HttpContext http)
    {
        if (http.Request.Headers.Accept == MemberReport.MediaType)
        {
            http.Response.ContentType = MemberReport.MediaType;
            await http.Response.WriteAsync(MemberReportCodec.Write(queen.Status.ToReport().With(options.MetricsSources)));
            return;
        }
        var text = new MetricsText();
        WriteServer(text);
        WriteStore(text);
        WriteLog(text);
        WritePeers(text);
        WriteCalls(text);
        budgets.Write(text);
        foreach (IMetricsSource source in options.MetricsSources) source.Write(text);
        http.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        await http.Response.WriteAsync(text.ToString());
    }

    private void WriteServer(MetricsText text)
    {
        var status = queen.Status;
        text.Gauge("etcd_server_has_leader", "Whether a leader is known.", status.Leader.IsNone ? 0 : 1);
        text.Gauge("etcd_server_is_leader", "Whether this member is the leader.", status.IsLeader ? 1 : 0);
        text.Gauge("etcd_server_is_learner", "Whether this member is a learner.", status.IsLearner ? 1 : 0);
        text.Counter("etcd_server_leader_changes_seen_total", "Changes of leader since this process started.",
            status.Elections.LeadersSeen);
        text.Counter("hive_raft_campaigns_total", "Elections that this member started.", status.Elections.Campaigns);
        text.Gauge("hive_raft_election_timeout_ticks", "Current election time-out, before it is randomized.",
            status.Elections.TimeoutTicks);
        text.Gauge("hive_state_equal_index", "Last log entry at which the state of this member was equal to that of the other members.",
            status.Digest.At.Value);
        text.Gauge("hive_state_equal_members", "Members with an equal state at that entry, including this one.", status.Digest.Members);
        text.Counter("hive_state_differences_total", "Comparisons in which the state of this member differed from that of another member.",
            status.Digest.Differences);
        text.Gauge("hive_state_differing_members", "Members whose state differed from this member's at their latest comparison.",
            status.DifferingMembers);
        text.Gauge("hive_member_rebuilding", "1 while this member copies the cluster's state and counts in no majority.",
            status.IsRebuilding ? 1 : 0);
        text.Gauge("hive_member_stalled", "1 while this member answers but does not advance. Its log names the cause.",
            status.IsStalled ? 1 : 0);
        text.Gauge("hive_disk_slow_write_milliseconds", "The longest recent wait for a write while the disk is slow, otherwise 0.",
            (long)status.SlowWrite.TotalMilliseconds);
        text.Gauge("hive_format_level", "The lowest format level that the members have announced.", (int)status.Level);
        text.Counter("etcd_server_proposals_committed_total", "Index of the last committed entry.", status.Committed.Value);
        text.Counter("etcd_server_proposals_applied_total", "Index of the last applied entry.", status.Applied.Value);
        text.Gauge("etcd_server_proposals_pending", "Proposals of this member's clients that are not decided yet.",
            queen.Metrics.PendingProposals);
        text.Counter("etcd_server_proposals_failed_total", "Proposals that failed or have an unknown outcome.",
            queen.Metrics.FailedProposals);
        text.Counter("etcd_network_client_grpc_received_bytes_total", "Bytes received from clients.", counters.ReceivedBytes);
        text.Counter("etcd_network_client_grpc_sent_bytes_total", "Bytes sent to clients.", counters.SentBytes);
        text.Family("etcd_server_version", "gauge", "The etcd version with which this server is compatible.");
        text.Sample("etcd_server_version", $"server_version=\"{options.EtcdVersion}\"", 1);
        text.Family("etcd_cluster_version", "gauge", "The minimum version of all members.");
        text.Sample("etcd_cluster_version", $"cluster_version=\"{VersionPage.StorageVersion(options.EtcdVersion)}\"", 1);
        text.Family("etcd_server_id", "gauge", "The id of this member.");
        text.Sample("etcd_server_id", $"server_id=\"{status.Self}\"", 1);
    }

    private void WriteStore(MetricsText text)
    {
        var store = queen.Store;
        var bytes = store.Bytes;
        var snapshot = store.Snapshot();
        text.Gauge("etcd_mvcc_db_total_size_in_bytes", "Bytes that the store has allocated.", bytes.TotalBytes);
        text.Gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Bytes of the store that are in use.", bytes.InUseBytes);
        text.Gauge("hive_store_live_bytes", "Bytes of the newest versions of all keys.", bytes.LiveBytes);
        text.Gauge("hive_store_history_bytes", "Bytes of the older versions that are kept.", bytes.HistoryBytes);
        var space = queen.Status.Space;
        text.Gauge("hive_store_quota_bytes", "The smallest quota of all members. Zero: none.", space.Quota);
        text.Gauge("hive_store_used_bytes", "Bytes that count against the quota: present keys and their decoded objects.", space.Used);
        text.Gauge("hive_store_space_level", "0: enough room. 1: 80 % of the quota is used. 2: full. 3: the reserve is used up, too.",
            (int)space.Level);
        text.Gauge("etcd_debugging_mvcc_current_revision", "The store's revision.", snapshot.Revision.Value);
        text.Gauge("etcd_debugging_mvcc_compact_revision", "History below this revision was compacted.", Math.Max(snapshot.CompactedAt, 0));
        text.Gauge("etcd_debugging_mvcc_keys_total", "Keys in the store.", snapshot.KeyCount);
        text.Gauge("etcd_debugging_mvcc_watcher_total", "Watches open on this member.", watches.Watches);
        text.Gauge("etcd_debugging_mvcc_watch_stream_total", "Watch streams open on this member.", watches.Streams);
        text.Counter("etcd_debugging_mvcc_events_total", "Events sent to watches by this member.", watches.Events);
        text.Gauge("etcd_debugging_lease_alive_total", "Leases that live.", snapshot.LeaseCount);
    }

    private void WriteLog(MetricsText text)
    {
        const string Fsync = "etcd_disk_wal_fsync_duration_seconds";
        text.Family(Fsync, "histogram", "Duration of writes to the log including their sync, one for each group commit.");
        text.Histogram(Fsync, "", queen.Metrics.LogWrites);
    }

    private void WritePeers(MetricsText text)
    {
        var peers = queen.Metrics.Peers.Members;
        Each("etcd_network_peer_sent_bytes_total", "Bytes sent to other members.", "To", peer => peer.Sent);
        Each("etcd_network_peer_received_bytes_total", "Bytes received from other members.", "From", peer => peer.Received);
        Each("etcd_network_peer_sent_failures_total", "Connections to other members that failed or broke.", "To", peer => peer.Failures);

        void Each(string name, string help, string label, Func<(MemberId Peer, long Sent, long Received, long Failures), long> value)
        {
            text.Family(name, "counter", help);
            foreach (var peer in peers) text.Sample(name, $"{label}=\"{peer.Peer}\"", value(peer));
        }
    }

    private void WriteCalls(MetricsText text)
    {
        text.Family("grpc_server_started_total", "counter", "Calls begun.");
        foreach (var method in counters.Methods) text.Sample("grpc_server_started_total", Labels(method), counters.Of(method).Started);
        text.Family("grpc_server_handled_total", "counter", "Completed calls by status code.");
        foreach (var method in counters.Methods)
        {
            for (var code = RpcCode.Ok; code <= RpcCode.Unauthenticated; code++)
            {
                var count = counters.Of(method).Handled(code);
                if (count == 0 && code != RpcCode.Ok) continue;
                text.Sample("grpc_server_handled_total",
                    $"grpc_code=\"{(code == RpcCode.Ok ? "OK" : code.ToString())}\",{Labels(method)}", count);
            }
        }
        text.Family("grpc_server_handling_seconds", "histogram", "Duration of unary calls.");
        foreach (var method in counters.Methods.Where(method => method.Kind == RpcKind.Unary && counters.Of(method).Started > 0))
            text.Histogram("grpc_server_handling_seconds", Labels(method), counters.Of(method).Durations);
    }

    private static string Labels(RpcMethod method)
    {
        var kind = method.Kind switch { RpcKind.Unary => "unary", RpcKind.ServerStream => "server_stream", _ => "bidi_stream" };
        return $"grpc_method=\"{method.Name}\",grpc_service=\"{method.Service}\",grpc_type=\"{kind}\"";
    }
}
