using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>The advice about volumes and their backups. The claim c has its volume on n2, and had it on n3 before a restore.</summary>
public sealed class LostDataTests
{
    private readonly World _world = new();
    private readonly string _space;

    public LostDataTests()
    {
        _space = _world.Put("{kind: PersistentVolumeClaim, metadata: {name: c}, "
            + "spec: {volumeName: v, resources: {requests: {storage: 1Mi}}}, status: {phase: Bound}}").Metadata.Namespace;
        _world.Put($$"""
            {kind: PersistentVolume, metadata: {name: v, annotations: {hive.io/left-on: n3} },
              spec: {csi: {driver: hive.io/local, volumeHandle: v}, claimRef: {namespace: {{_space}}, name: c}, nodeAffinity: {required:
                {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n2]}]}]} } } }
            """);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Advice_for_a_lost_volume_names_its_backup_and_no_empty_volume(bool isRemoved)
    {
        if (!isRemoved) _world.Put("{kind: Node, metadata: {name: n2}, status: {conditions: [{type: Ready, status: Unknown}]}}");
        _world.Put("{kind: Pod, metadata: {name: p}, spec: {volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]}}");
        var copies = new Dictionary<string, DateTime> { [$"{_space}/c"] = _world.Now.UtcDateTime.AddHours(-9) };

        string remedy = Assert.Single(Why(new() { Backups = new(Interval: 100) { Copies = copies } })).Remedy;

        Assert.Contains("`hive backup restore node n2` brings its volumes back as they were 9h ago", remedy, StringComparison.Ordinal);
        Assert.DoesNotContain("delete", remedy, StringComparison.Ordinal);
        Assert.DoesNotContain("hive backup", Assert.Single(Why(VolumeFacts.None)).Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("n2", 1, null)]
    [InlineData("n2", 24, "claim-outgrown")]
    [InlineData("n3", 24, "volume-left-behind")]
    [InlineData("n4", 24, null)]
    public void Folder_is_a_warning_if_it_is_too_large_or_was_left_by_a_restore(string node, int mebibytes, string? rule)
    {
        FolderSize[] folders = [new(node, "v", mebibytes << 20)];

        Assert.Equal(rule, Why(new() { Folders = folders.ToLookup(folder => folder.Name) }).SingleOrDefault()?.Rule);
    }

    /// <param name="queens">Each sees the backups (+), does not (-), has not looked (?), or has looked before the last one (o).</param>
    [Theory]
    [InlineData("+++", "", "")]
    [InlineData("+--", "backup-exposed", "Warning")]
    [InlineData("--", "backup-missing", "Warning")]
    [InlineData("---", "backup-missing", "Failure")]
    [InlineData("--?", "", "")]
    [InlineData("--o", "", "")]
    public void Folder_of_backups_is_judged_by_what_three_queens_see(string queens, string rule, string severity)
    {
        static RepositorySight? SightOf(char queen) =>
            queen == '?' ? null : new(queen == 'o' ? "old" : "last", queen == '+' ? null : "gone");
        var facts = new RepositoryFacts(IsFolder: true, "last", "q1")
        {
            Sights = [.. queens.Select(SightOf)],
            SilentQueens = 3 - queens.Length,
        };

        Assert.Equal($"{rule} {severity}".Trim(), string.Join(", ", facts.Judge().Select(vital => $"{vital.Rule} {vital.Severity}")));
    }

    private IReadOnlyList<Diagnosis> Why(VolumeFacts volumes) =>
        Diagnoser.Examine(new ClusterView(_world, _world.Now) { Facts = new() { Volumes = volumes } }, _world).Diagnoses;
}
