namespace Hive.DataModel;

internal enum Op
{
    // What users do.
    Deploy, Scale, DeleteApp, DeleteClaim, DeleteNamespace, AwaitAgain, Mark,

    // What happens to them.
    LoseFolder, LoseVolume, Kill, Upgrade, Retention,

    // The commands under test.
    Backup, RestoreNamespace, RestoreCluster, RestoreQueens, Undelete, Rollback, Move, Import, ImportAgain,
}

/// <param name="Number">The replicas of a scaling. Otherwise it selects the backup, the mark, the options and the interruption.</param>
internal sealed record Step(Op Op, App App, int Number = 0)
{
    /// <summary>Sequences that a uniform choice of single steps would rarely make.</summary>
    private static readonly Op[][] Phrases =
    [
        [Op.Deploy], [Op.Scale], [Op.Mark, Op.Deploy], [Op.Mark, Op.Scale], [Op.Mark, Op.Scale, Op.Rollback], [Op.Upgrade, Op.Backup],
        [Op.DeleteApp, Op.Undelete], [Op.DeleteClaim, Op.Undelete], [Op.DeleteNamespace, Op.Undelete],
        [Op.DeleteNamespace, Op.Backup, Op.Undelete], [Op.Backup, Op.DeleteNamespace, Op.RestoreNamespace],
        [Op.Backup, Op.RestoreCluster], [Op.RestoreQueens, Op.Retention], [Op.Import, Op.ImportAgain],
        [Op.Deploy, Op.Move], [Op.Backup, Op.Move],
        .. Enum.GetValues<Op>().Select(op => new[] { op }),
    ];

    public static List<Step> Generate(int seed, int count)
    {
        var random = new Random(seed);
        App[] apps = [.. random.GetItems(Enum.GetValues<AppKind>(), random.Next(1, 4))
            .Select(kind => new App(random.Next(4) == 0 ? "b" : "a", kind))];
        List<Step> steps = [new(Op.Deploy, apps[0])];
        while (steps.Count < count)
        {
            App app = apps[random.Next(apps.Length)];
            steps.AddRange(Phrases[random.Next(Phrases.Length)].Select(op => new Step(op, app, random.Next(op == Op.Scale ? 3 : 1000))));
        }
        // Only a pod shows that a claim has come back empty.
        return [.. steps, .. apps.Select(app => new Step(Op.Scale, app, 2))];
    }

    /// <summary>Reads steps such as <c>Deploy Scale:0 Backup</c>.</summary>
    public static List<Step> Parse(AppKind kind, string text) => [.. text.Split(' ').Select(word => word.Split(':')).Select(
        parts => new Step(Enum.Parse<Op>(parts[0]), new App("a", kind), parts is [_, var number] ? int.Parse(number, null) : 0))];

    public override string ToString() => $"{Op}:{Number} {App.Namespace}/{App.Name}";
}
