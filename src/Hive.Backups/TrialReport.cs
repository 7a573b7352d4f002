namespace Hive.Backups;

/// <summary>The result for the state, the keys or one volume.</summary>
/// <param name="Detail">What was found, or why the part has failed.</param>
internal sealed record TrialPart(string Name, bool Passed, string Detail);

/// <summary>The result of <c>hive backup verify</c>, which is also its output for programs.</summary>
/// <param name="Lacks">What the backup does not contain.</param>
/// <param name="Damage">Why restic could not read a part.</param>
internal sealed record TrialReport(string Id, IReadOnlyList<TrialPart> Parts, IReadOnlyList<string> Lacks, string? Damage)
{
    public bool Passed => Parts.All(part => part.Passed);

    public string[] Problems() => [.. Parts.Where(part => !part.Passed).Select(part => $"{part.Name}: {part.Detail}")];
}
