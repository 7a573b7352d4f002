using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Shop;

/// <summary>Has a copy of <c>examples/shop</c>, types commands, and knows what the visitor should see.</summary>
internal sealed class Owner(Rack rack, Action<string> say) : IDisposable
{
    public const string Namespace = "shop";
    private static readonly string Example = Path.Combine(Tool.Repository, "examples", "shop");
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("hive-shop-");
    private readonly HashSet<string> _failedPushes = [];
    private int _built;
    private int _operations;

    public Rack Rack => rack;

    /// <summary>The tag in the Compose file, and the version that was pushed under it.</summary>
    public (string Tag, int Version) Release { get; set; }

    /// <summary>What the Compose file says about each volume.</summary>
    public string VolumeOptions { get; init; } = "";

    public string SessionKey { get; set; } = "first";

    /// <summary>From the start of a backup until the loss of the database. Only the orders of these times may be missing.</summary>
    public List<(TimeSpan From, TimeSpan To)> LostTimes { get; } = [];

    /// <summary>True if Hive has called a backup good, and its verification has not passed yet.</summary>
    public bool HasUnverifiedBackup { get; set; }

    /// <summary>A folder outside all machines, which each of them sees like a share.</summary>
    public string Share => _home.CreateSubdirectory("share").FullName;

    public string ExpectedAnswer =>
        $"version {Release.Version} key {Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(SessionKey)))[..16]}";

    /// <summary>Ships the first version. Returns the site's certificate.</summary>
    public async Task<X509Certificate2> OpenShopAsync()
    {
        _home.CreateSubdirectory(Namespace);
        string compose = await File.ReadAllTextAsync(Path.Combine(Example, "compose.yaml"));
        // Drones of earlier releases cannot fill a volume from its image.
        if (rack.Options.Program != Tool.Hive) compose = compose.Replace(":/data]", ":/data:nocopy]", StringComparison.Ordinal);
        string volumes = $"orders: {VolumeOptions}\n  invoices: {VolumeOptions}";
        compose = compose.Replace("orders:\n  invoices:", volumes, StringComparison.Ordinal);
        await File.WriteAllTextAsync(PathOf("compose.yaml"), compose);
        (await rack.KubectlAsync(null, "create", "namespace", Namespace)).Must();
        X509Certificate2 certificate = await AddCertificateAsync();
        Release = await PushAsync("latest");
        (await TypeAsync("image", "push", PathOf("images/shop-db.tar"))).Must();
        (await ApplyAsync(Release.Tag)).Must();
        return certificate;
    }

    /// <summary>Builds the next version, and pushes it.</summary>
    /// <param name="tag">Null for a new one.</param>
    public async Task<(string Tag, int Version)> PushAsync(string? tag, bool isBroken = false)
    {
        int version = ++_built;
        string[] flaw = isBroken ? ["broken"] : [];
        (await Tool.RunAsync(Path.Combine(Example, "make-images"), [PathOf("images"), $"{version}", .. flaw])).Must();
        tag ??= $"{version}";
        _failedPushes.Add(tag);
        (await TypeAsync("image", "push", PathOf("images/shop.tar"), "--name", $"shop:{tag}")).Must();
        _failedPushes.Remove(tag);
        return (tag, version);
    }

    /// <summary>A failed push may leave its version on one node only. Its error tells the owner to push again.</summary>
    public async Task RepeatFailedPushesAsync()
    {
        foreach (string tag in _failedPushes.ToArray()) await PushAsync(tag);
    }

    /// <summary>Makes the web tier run what was pushed under a tag.</summary>
    public Task<ToolResult> RollOutAsync(string tag) => tag == Release.Tag ? RestartAsync("web") : ApplyAsync(tag);

    public async Task<ToolResult> ApplyAsync(string tag)
    {
        await File.WriteAllTextAsync(PathOf(".env"), $"TAG={tag}\n");
        await File.WriteAllTextAsync(PathOf("session_key.txt"), SessionKey);
        return await TypeAsync("apply", "-f", PathOf("compose.yaml"), "--wait");
    }

    public Task<ToolResult> RestartAsync(string service) => TypeAsync("restart", $"deployment/{service}", "-n", Namespace, "--wait");

    public async Task UncordonAllAsync()
    {
        foreach (Machine machine in rack.Machines) (await TypeAsync("node", "uncordon", machine.Node)).Must();
    }

    /// <summary>The terminal dies in two of three commands that begin an operation. The result must be the same.</summary>
    public async Task<ToolResult> TypeAsync(params string[] words)
    {
        bool dies = DyingTerminal.BeginsOperation(words) && ++_operations % 3 != 0;
        ToolResult result = await (dies ? DyingTerminal.TypeAsync(rack, words, say) : rack.HiveAsync(words, Tool.Timeout));
        say($"hive {string.Join(' ', words)}: exit code {result.ExitCode}");
        return result;
    }

    public void Dispose() => _home.Delete(recursive: true);

    private async Task<X509Certificate2> AddCertificateAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Visitor.Host}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(Visitor.Host);
        request.CertificateExtensions.Add(names.Build());
        X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(1));
        await File.WriteAllTextAsync(PathOf("tls.crt"), certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(PathOf("tls.key"), key.ExportPkcs8PrivateKeyPem());
        string[] files = ["--cert", PathOf("tls.crt"), "--key", PathOf("tls.key")];
        (await rack.KubectlAsync(null, ["create", "secret", "tls", $"{Visitor.Host}-tls", "-n", Namespace, .. files])).Must();
        return certificate;
    }

    private string PathOf(string file) => Path.Combine(_home.FullName, Namespace, file);
}
