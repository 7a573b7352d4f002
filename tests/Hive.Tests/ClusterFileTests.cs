using System.Net;
using Hive.Configuration;
using Xunit;

namespace Hive.Tests;

/// <summary>The cluster file takes what people write, and tells them where they went wrong.</summary>
public sealed class ClusterFileTests : IDisposable
{
    private const string Queen = """{"name": "q", "peer": "10.0.0.1:2380", "etcd": "10.0.0.1:2379", "api": "10.0.0.1:6443"}""";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hive-file-");
    private readonly List<string> _warnings = [];

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("\"serviceRang\": \"10.9.0.0/16\"", "there is no key \"serviceRang\"; did you mean \"serviceRange\"?")]
    [InlineData("\"drones\": [{\"name\": \"d\", \"Listen\": \"10.0.0.1:1\"}]", "did you mean \"listen\"?")]
    [InlineData("\"drones\": [{\"name\": \"d\"}]", "an entry of \"drones\" needs the key \"listen\"")]
    [InlineData("\"drones\": [null]", "an entry of \"drones\" must be an object")]
    [InlineData("\"maxPods\": 20", "use `hive config set maxPods VALUE`")]
    [InlineData("\"ingressHttpPort\": \"80\"", "\"ingressHttpPort\" must be a whole number without quotes")]
    [InlineData("\"certificateLife\": \"a year\"", "must be a duration such as \"90d\"")]
    [InlineData("\"podRange\": null", "\"podRange\" must be a text in quotes")]
    [InlineData("\"podRange\": \"10.42.0.0/20\"", "it needs an IPv4 range")]
    [InlineData("\"certificateNames\": [\"k8s example\"]", "neither a DNS name nor an IP address")]
    [InlineData("\"drones\": [{\"name\": \"d\", \"listen\": \"nowhere:10250\"}]", "`getent hosts nowhere`")]
    [InlineData("\"drones\": [{\"name\": \"d\", \"listen\": \"self:10250\"}]", "correct /etc/hosts")]
    [InlineData("\"drones\": [{\"name\": \"d\", \"listen\": \"10.0.0.1:1\", \"taints\": [\"a=b\"]}]", "is not KEY[=VALUE]:EFFECT")]
    [InlineData("\"drones\": [{\"name\": \"d\", \"listen\": \"10.0.0.1:1\", \"allowedSysctls\": [\"kernel.*\"]}]", "of its own")]
    [InlineData("\"drones\": [{\"name\": \"../up\", \"listen\": \"10.0.0.1:1\"}]", "needs lower-case letters")]
    [InlineData("audit: true", "this is not JSON")]
    public void Mistake_is_told_with_its_line(string line, string problem) => AssertRefused(line, problem);

    [Theory]
    [InlineData("\"ingress\": {\"http\": 8080}", "did you mean \"ingressHttpPort\"?")]
    [InlineData("\"podRanges\": \"10.9.0.0/16\"", "did you mean \"podRange\"?")]
    [InlineData("\"drones\": [], \"drones\": []", "\"drones\" is given twice")]
    [InlineData("\"drones\": [{\"name\": \"audit\", \"listen\": \"10.0.0.1:1\"}]", "one of Hive's own files")]
    [InlineData("\"drones\": [{\"name\": \"Pi_1\", \"listen\": \"10.0.0.1:1\"}]", "needs lower-case letters")]
    [InlineData("\"podRange\": \"10.43.0.0/16\"", "overlap")]
    [InlineData("\"podRange\": \"10.0.0.0/16\"", "\"podRange\" contains 10.0.0.")]
    [InlineData("\"serviceRange\": \"10.0.0.0/16\"", "\"serviceRange\" contains 10.0.0.")]
    [InlineData("\"loadBalancerRange\": \"10.0.0.0/24\"", "\"loadBalancerRange\" contains 10.0.0.")]
    public void Mistake_that_earlier_releases_accepted_gets_a_warning(string line, string problem)
    {
        Assert.Equal("t", Load(line).Name);
        Assert.Contains("cluster.json, line 4: ", Assert.Single(_warnings), StringComparison.Ordinal);
        Assert.Contains(problem, _warnings[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("admin")]
    [InlineData("ca")]
    public void Member_with_the_name_of_a_key_stops_only_a_new_cluster(string name)
    {
        string line = $$"""  "drones": [{"name": "{{name}}", "listen": "10.0.0.1:1"}]""", problem = "one of Hive's own files";
        AssertRefused(line, problem);

        File.WriteAllText(Path.Combine(_folder.CreateSubdirectory(".hive/pki").FullName, "ca.crt"), "");

        Assert.Equal("t", Load(line).Name);
        Assert.Contains(problem, Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Existing_cluster_gets_no_member_whose_name_is_a_path_or_a_file_of_its_own()
    {
        File.WriteAllText(Path.Combine(_folder.CreateSubdirectory(".hive/pki").FullName, "ca.crt"), "");
        ClusterFile cluster = Load("\"audit\": true");
        var queen = new QueenEntry { Name = "admin", Peer = "10.0.0.9:1", Etcd = "10.0.0.9:2", Api = "10.0.0.9:3" };

        Assert.Throws<UsageException>(() => cluster.With([.. cluster.Queens, queen]));
        Assert.Throws<UsageException>(() => Load("\"drones\": [{\"name\": \"../up\", \"listen\": \"10.0.0.1:1\"}]"));
    }

    [Theory]
    [InlineData("8760h")]
    [InlineData("365d")]
    [InlineData("365.00:00:00")]
    public void Duration_is_read_in_each_form_and_written_as_earlier_releases_read_it(string text)
    {
        ClusterFile cluster = Load($"\"certificateLife\": \"{text}\"");

        Assert.Equal(TimeSpan.FromDays(365), cluster.CertificateLife);
        Assert.Contains("\"365.00:00:00\"", cluster.ToJson(), StringComparison.Ordinal);
    }

    [Fact]
    public void Host_name_stands_for_its_address_and_stays_in_the_file()
    {
        ClusterFile cluster = Load("\"certificateNames\": [\"k8s.example\"]",
            Queen.Replace("10.0.0.1", "pi.lan", StringComparison.Ordinal));

        Assert.Equal("10.0.0.7:6443", cluster.Queens[0].Api);
        Assert.Equal(["pi.lan", "k8s.example"], cluster.NamesOf(cluster.Queens[0]));
        Assert.Contains("\"pi.lan:6443\"", cluster.ToJson(), StringComparison.Ordinal);
    }

    [Fact]
    public void Port_without_TLS_beyond_loopback_is_refused_with_its_line()
    {
        string queen = Queen.Replace("}", ", \"etcdPlain\": \"0.0.0.0:2381\"}", StringComparison.Ordinal);

        string message = Assert.Throws<UsageException>(() => Load("\"drones\": []", queen)).Message;

        Assert.Contains("line 3: \"0.0.0.0:2381\" is not on loopback", message, StringComparison.Ordinal);
    }

    [Fact]
    public void List_that_is_null_is_empty() => Assert.Empty(Load("\"drones\": null").Drones);

    [Fact]
    public void Tilde_is_the_home_folder() => Assert.Equal(
        Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), "hive"), Load("\"data\": \"~/hive\"").DataFolder);

    private static IPAddress[] LookUp(string name) => name switch
    {
        "pi.lan" => [IPAddress.Parse("127.0.1.1"), IPAddress.Parse("fd00::7"), IPAddress.Parse("10.0.0.7")],
        "self" => [IPAddress.Parse("127.0.1.1")],
        _ => [],
    };

    private void AssertRefused(string line, string problem)
    {
        string message = Assert.Throws<UsageException>(() => Load(line)).Message;
        Assert.Contains("cluster.json, line 4: ", message, StringComparison.Ordinal);
        Assert.Contains(problem, message, StringComparison.Ordinal);
    }

    private ClusterFile Load(string fourthLine, string queen = Queen)
    {
        string file = Path.Combine(_folder.FullName, "cluster.json");
        File.WriteAllText(file, $"{{\n\"name\": \"t\", // a comment\n\"queens\": [{queen}],\n{fourthLine},\n}}");
        return ClusterFileReader.Load(file, _warnings.Add, isFounded: false, LookUp);
    }
}
