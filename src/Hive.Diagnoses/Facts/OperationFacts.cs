namespace Hive.Diagnoses;

/// <summary>An operation that an obstacle has stopped for longer than a step may take.</summary>
/// <param name="Title">Begins with a verb, such as "drain node-1".</param>
public sealed record OperationFacts(string Id, string Title, string Obstacle, bool CanCancel)
{
    public Vital Judge()
    {
        string cancel = CanCancel ? $". {ShellCommand.Cite($"hive operation cancel {Id}")} ends it" : "";
        string found = $"operation {Id} cannot {Title}: {Obstacle}";
        string remedy = $"remove that obstacle, and it goes on{cancel}";
        return new Vital("operation-stuck", Severity.Warning, "an operation is stuck", found, remedy);
    }
}
