using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Debian's Patroni, unchanged, with a Hive as its etcd: it elects the leader of PostgreSQL and replaces it.</summary>
public sealed class PatroniTests
{
    [Fact]
    public async Task A_replica_is_promoted_when_the_leader_is_killed()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string folder = Directory.CreateTempSubdirectory("hive-test-patroni-").FullName;
        try
        {
            await using var first = new Member("pg1", folder, cluster);
            await using var second = new Member("pg2", folder, cluster);
            (await Tool.RunAsync("chown", ["-R", "postgres", folder])).Must();
            first.Start();
            await first.UntilAsync("leader");
            second.Start();
            await second.UntilAsync("replica");
            (await first.QueryAsync("create table t (a int); insert into t values (42)")).Must();
            await Poll.UntilAsync(async () => await second.TryAsync("select a from t") == 1, "the replica has the row");
            Assert.Equal("42\n", (await second.QueryAsync("select a from t")).Must().Output);

            first.Kill();

            await second.UntilAsync("leader");
            await Poll.UntilAsync(async () => await second.TryAsync("insert into t values (43)") is not null,
                "the new leader takes writes");
            Assert.Equal("42\n43\n", (await second.QueryAsync("select a from t order by a")).Must().Output);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>One Patroni with its PostgreSQL. Both run as the user that Debian's package makes, because PostgreSQL refuses root.</summary>
    private sealed class Member : IAsyncDisposable
    {
        private readonly string _data;
        private readonly string _configuration;
        private readonly string _port;
        private readonly string _status;
        private Running? _patroni;

        public Member(string name, string folder, TestCluster cluster)
        {
            string[] ports = [.. FreePorts.Take(2).Select(port => port.ToString(CultureInfo.InvariantCulture))];
            (_port, _status) = (ports[0], $"127.0.0.1:{ports[1]}");
            _data = Path.Combine(folder, name);
            _configuration = Path.Combine(folder, name + ".yml");
            foreach (string file in (string[])["ca.crt", "admin.crt", "admin.key"])
            {
                File.Copy(Path.Combine(cluster.Pki, file), Path.Combine(folder, file), overwrite: true);
            }
            string programs = Directory.GetDirectories("/usr/lib/postgresql").Order(StringComparer.Ordinal).Last();
            // The shortest life of a leader's key that Patroni takes is 20 s.
            File.WriteAllText(_configuration, $$"""
                scope: hive-test
                name: {{name}}
                restapi: {listen: "{{_status}}", connect_address: "{{_status}}"}
                etcd3:
                  hosts: [{{string.Join(", ", cluster.Queens.Select(queen => $"\"{cluster.EtcdAddress(queen)}\""))}}]
                  protocol: https
                  cacert: {{folder}}/ca.crt
                  cert: {{folder}}/admin.crt
                  key: {{folder}}/admin.key
                bootstrap:
                  dcs: {ttl: 20, loop_wait: 1, retry_timeout: 3}
                  initdb: [{encoding: UTF8}]
                postgresql:
                  listen: 127.0.0.1:{{_port}}
                  connect_address: 127.0.0.1:{{_port}}
                  data_dir: {{_data}}
                  bin_dir: {{programs}}/bin
                  pgpass: {{_data}}.pgpass
                  authentication:
                    replication: {username: follower, password: secret}
                    superuser: {username: postgres, password: secret}
                  parameters: {unix_socket_directories: "{{folder}}", shared_buffers: 16MB}
                  pg_hba: ["local all all trust", "host all all 127.0.0.1/32 md5", "host replication all 127.0.0.1/32 md5"]
                """);
        }

        public void Start() =>
            _patroni = new Running(Tool.Start("setpriv",
                ["--reuid=postgres", "--regid=postgres", "--init-groups", "patroni", _configuration],
                folder: Path.GetDirectoryName(_data)));

        /// <summary>Waits until Patroni says that its PostgreSQL has a role.</summary>
        public Task UntilAsync(string role) =>
            Probe.UntilAsync($"http://{_status}/{role}", log: () => string.Join('\n', _patroni?.Lines ?? []));

        /// <inheritdoc cref="Postgres.TryAsync"/>
        public Task<int?> TryAsync(string query) =>
            Postgres.TryAsync(new UnixDomainSocketEndPoint(Path.Combine(Path.GetDirectoryName(_data)!, $".s.PGSQL.{_port}")), query);

        public Task<ToolResult> QueryAsync(string query) =>
            Tool.RunAsync("psql", ["-h", "127.0.0.1", "-p", _port, "-U", "postgres", "-Atc", query], new Dictionary<string, string>
            {
                ["PGPASSWORD"] = "secret",
            });

        /// <summary>Patroni first, because it would start PostgreSQL again.</summary>
        public void Kill()
        {
            if (_patroni is not { Process.HasExited: false }) return;
            _patroni.Process.Kill();
            _patroni.Process.WaitForExit();
            string lockFile = Path.Combine(_data, "postmaster.pid");
            if (!File.Exists(lockFile)) return;
            using var server = Process.GetProcessById(int.Parse(File.ReadLines(lockFile).First(), CultureInfo.InvariantCulture));
            server.Kill();
            server.WaitForExit();
        }

        public async ValueTask DisposeAsync()
        {
            Kill();
            if (_patroni is not null) await _patroni.DisposeAsync();
        }
    }
}
