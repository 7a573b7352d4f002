using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>
/// Unmodified etcd client libraries for other languages: keys, ranges, transactions, watches,
/// leases, locks, elections, users, TLS.
/// </summary>
public sealed class ClientLibraryTests(ClientLibraryTests.ThreeQueens world) : IClassFixture<ClientLibraryTests.ThreeQueens>
{
    /// <summary>One cluster for all tests of this class. Each library uses its own keys.</summary>
    public sealed class ThreeQueens : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(plain: true);

        public async Task DisposeAsync()
        {
            if (Cluster is not null) await Cluster.DisposeAsync();
        }
    }

    private static readonly string Scripts = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Clients");

    private string[] Certificates => [Path.Combine(world.Cluster.Pki, "ca.crt"), Path.Combine(world.Cluster.Pki, "admin.crt"),
        Path.Combine(world.Cluster.Pki, "admin.key")];

    [Theory]
    [InlineData("queen-1", false)]
    [InlineData("queen-2", true)]
    public async Task The_python_client_of_debian_works(string queen, bool tls)
    {
        string[] address = world.Cluster.EtcdAddress(queen, plain: !tls).Split(':');
        Needs.Installed("/usr/lib/python3/dist-packages/etcd3");
        // Debian's own Python, because another one would not find Debian's library.
        await MustAsync("/usr/bin/python3", [Path.Combine(Scripts, "python_client.py"), .. address, .. tls ? Certificates : []]);
    }

    [Theory]
    [InlineData("queen-2", false)]
    [InlineData("queen-3", true)]
    public async Task The_javascript_client_of_npm_works(string queen, bool tls)
    {
        string url = (tls ? "https://" : "http://") + world.Cluster.EtcdAddress(queen, plain: !tls);
        Needs.Installed(Path.Combine(Tool.Installed, "node_modules", "etcd3"));
        await MustAsync("node", [Path.Combine(Scripts, "javascript_client.js"), url, .. tls ? Certificates : []]);
    }

    [Theory]
    [InlineData("queen-3", false)]
    [InlineData("queen-1", true)]
    public async Task The_go_client_of_debian_works(string queen, bool tls)
    {
        Needs.Installed("/usr/share/gocode/src/go.etcd.io/etcd/clientv3");
        await MustAsync("go", ["run", Path.Combine(Scripts, "go_client.go"), world.Cluster.EtcdAddress(queen, plain: !tls),
            .. tls ? Certificates : []]);
    }

    private static async Task MustAsync(string program, string[] arguments)
    {
        var environment = new Dictionary<string, string>
        {
            ["NODE_PATH"] = Path.Combine(Tool.Installed, "node_modules"),
            // Debian's Go packages lie in one tree, without modules. What was compiled is kept for the next run.
            ["GO111MODULE"] = "off",
            ["GOPATH"] = "/usr/share/gocode",
            ["GOCACHE"] = Path.Combine(Tool.Installed, "go-cache"),
        };
        ToolResult result = await Tool.RunAsync(program, arguments, environment);
        Assert.True(result.ExitCode == 0 && result.Output.EndsWith("ok\n", StringComparison.Ordinal), result.All);
    }
}
