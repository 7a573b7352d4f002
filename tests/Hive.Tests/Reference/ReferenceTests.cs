using System.Globalization;
using System.Net;
using System.Reflection;
using System.Text.RegularExpressions;
using Hive.Api.Limits;
using Hive.Configuration;
using Hive.Context;
using Hive.Drone;
using Hive.Etcd;
using Hive.Hosting.AsEtcd;
using Hive.Installation;
using Hive.Local;
using Hive.Network.Keepers;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;
using Hive.TestKit;
using Hive.Tests.Compatibility;
using Xunit;

namespace Hive.Tests.Reference;

/// <summary>The pages of <c>docs/reference</c> agree with the code.</summary>
public sealed partial class ReferenceTests
{
    [Fact]
    public void Commands_are_those_of_the_command_line() =>
        new ReferencePage("commands").MustContain("commands", CommandReference.Write());

    [Fact]
    public void Kinds_are_those_of_the_catalog() =>
        new ReferencePage("compatibility").MustContain("kinds", ReferencePage.Table(["API version", "kinds"],
            KindCatalog.BuiltIn.All.GroupBy(kind => kind.ApiVersion).OrderBy(group => group.First().Group, StringComparer.Ordinal)
                .Select(group => new[]
                {
                    $"`{group.Key}`", string.Join(", ", group.Select(kind => kind.Kind).Order(StringComparer.Ordinal)),
                })));

    [Fact]
    public void Limits_are_those_of_the_code()
    {
        (EtcdLimits etcd, ApiLimits api, QueenLimits queen) = (new(), new(), new());
        string[][] rows =
        [
            ["an etcd request", Size(etcd.RequestBytes), "`request is too large`"],
            ["operations in one list of an etcd transaction", Count(etcd.TransactionOperations), "`too many operations in txn request`"],
            ["etcd calls in progress, for one client", Count(etcd.RequestsPerClient), "`too many requests`"],
            ["etcd connections to one queen", Count(etcd.Connections), "fewer if the queen may open fewer files"],
            ["watches on one etcd stream", Count(etcd.WatchesPerStream), "the new watch is refused"],
            ["shortest lease", Time(TimeSpan.FromSeconds(etcd.LeaseMinimumSeconds)), "a shorter one is raised to it"],
            ["waiting time of an etcd call", $"{Time(queen.RequestTimeout)}, on slow disks up to {Time(4 * queen.RequestTimeout)}",
                "`request timed out`; a write may have taken effect"],
            ["keys that one `hive kv restore` changes", Count(StoreLimits.RestoreKeys), "the restore is refused"],
            ["a request body of the Kubernetes API", Size(api.BodyBytes), "413"],
            ["the data of a ConfigMap or Secret", Size(ObjectLimits.DataBytes), "422"],
            ["the annotations of an object", Size(ObjectLimits.AnnotationBytes), "422"],
            ["nesting of an object", Count(ObjectLimits.Depth), "400"],
            ["Kubernetes connections to one queen", Count(api.Connections), "fewer if the queen may open fewer files"],
            ["waiting time of a Kubernetes write", $"no new attempt after {Time(api.WriteTimeout)}",
                "503 if it had no effect, 504 if that is unknown"],
            ["a container's log file", Size(DroneLimits.LogFileBytes), "it is rotated, and one old file is kept"],
            ["pause before a failed container restarts", Time(DroneLimits.LongestBackOff), "the pause no longer doubles"],
        ];

        new ReferencePage("limits").MustContain("limits", ReferencePage.Table(["what", "limit", "beyond it"], rows));
    }

    [Fact]
    public void Settings_are_those_of_the_table() =>
        new ReferencePage("settings").MustContain("settings", ReferencePage.Table(["setting", "default", "values", "meaning"],
            SettingTable.All.Select(setting => new[]
            {
                $"`{setting.Name}`", setting.Default.Length == 0 ? "none" : $"`{setting.Default}`", setting.Expected, setting.Description,
            })));

    [Fact]
    public void Flags_of_etcd_are_those_of_the_table()
    {
        foreach (IGrouping<FlagUse, EtcdFlag> use in EtcdFlagTable.All.GroupBy(flag => flag.Use))
        {
            IEnumerable<string[]> rows = use.GroupBy(flag => flag.Note, flag => $"`--{flag.Name}`")
                .Select(same => new[] { string.Join(", ", same), same.Key is "" ? "as in etcd" : same.Key });
            new ReferencePage("etcd-flags").MustContain($"{use.Key}", ReferencePage.Table(["flags", "in Hive"], rows));
        }
    }

    [Fact]
    public void History_has_the_bounds_that_the_page_names() =>
        Assert.Equal(new Retention(TimeSpan.FromHours(1), 50, 64L << 20), Retention.Default);

    [Fact]
    public void Cluster_file_page_has_one_row_for_each_key()
    {
        IEnumerable<string> keys = SettingLines.Of(ClusterFileJson.Default.ClusterFile)
            .Select(line => Key().Match(line).Groups[1].Value).Distinct();

        IEnumerable<string> rows = new ReferencePage("cluster-file").Rows.Where(row => row[0][0] == '`').Select(row => row[0].Trim('`'));

        Assert.Equal(keys.Order(StringComparer.Ordinal), rows.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Example_of_the_cluster_file_page_is_valid()
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, new ReferencePage("cluster-file").Text.Split("```json")[1].Split("```")[0]);

        Assert.Equal("home", ClusterOption.Load(file).Name);
        File.Delete(file);
    }

    [Fact]
    public void Ports_to_open_are_those_of_an_installed_machine()
    {
        ClusterFile machine = InstallCommand.OneMachine();
        (int first, int last) = ClusterSettings.Defaults.Get(SettingTable.NodePortRange);
        int[] used = [.. PortsOf(machine), machine.Ingress.Http, machine.Ingress.Https, first, last,
            .. FixedPortsOfTheNetwork()];

        string listed = string.Join(' ', new ReferencePage("ports").Rows.Select(row => row[0]).Where(cell => char.IsDigit(cell[0])));

        Assert.Equal(used.Distinct().Order(), Numbers(listed));
    }

    [Fact]
    public void Ports_of_the_demo_are_those_of_the_built_in_cluster()
    {
        string[] row = new ReferencePage("ports").Rows.Single(cells => cells[0].Contains("hive demo", StringComparison.Ordinal));

        Assert.Equal(PortsOf(BuiltInFiles.Cluster).Order(), Numbers(string.Join(' ', row)));
    }

    /// <summary>The constants whose names end in <c>Port</c>. Port 53 is that of other DNS servers, which a node only calls.</summary>
    private static IEnumerable<int> FixedPortsOfTheNetwork() => typeof(NodeNetwork).Assembly.GetTypes()
        .SelectMany(type => type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
        .Where(field => field is { IsLiteral: true, FieldType.IsPrimitive: true, Name: [.., 'P', 'o', 'r', 't'] })
        .Select(field => Convert.ToInt32(field.GetRawConstantValue(), CultureInfo.InvariantCulture)).Where(port => port != 53);

    private static IEnumerable<int> PortsOf(ClusterFile cluster) => cluster.Queens.SelectMany(queen => queen.Listens)
        .Concat(cluster.Drones.Select(drone => drone.Listen)).Select(address => IPEndPoint.Parse(address).Port);

    private static IEnumerable<int> Numbers(string text) =>
        Number().Matches(text).Select(match => int.Parse(match.Value, CultureInfo.InvariantCulture)).Distinct().Order();

    private static string Count(long count) => count.ToString("n0", CultureInfo.InvariantCulture);

    private static string Size(long bytes) =>
        bytes >= 1 << 20 ? FormattableString.Invariant($"{bytes / (double)(1 << 20):0.#} MiB") : $"{Count(bytes >> 10)} KiB";

    private static string Time(TimeSpan time) => $"{Count((long)time.TotalSeconds)} s";

    /// <summary>A key at the top, or in an entry of a list. The elements of a list or map of strings are no keys.</summary>
    [GeneratedRegex(@"^\.(\w+(\[\]\.\w+)?)")]
    private static partial Regex Key();

    [GeneratedRegex(@"\d+")]
    private static partial Regex Number();
}
