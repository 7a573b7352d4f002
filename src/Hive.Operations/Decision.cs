namespace Hive.Operations;

public enum LineKind { Result, Warning, Error }

/// <summary>A line for the user. An operation tells each line once.</summary>
public sealed record OperationLine(LineKind Kind, string Text);

/// <summary>What an operation does next.</summary>
public abstract record Decision
{
    /// <summary>The user gets these before the decision takes effect.</summary>
    public IReadOnlyList<OperationLine> Lines { get; private init; } = [];

    public static Decision Fail(params IEnumerable<string> reasons) => new Failed().With(LineKind.Error, reasons);

    public Decision Say(params IEnumerable<string> lines) => With(LineKind.Result, lines);

    public Decision Warn(params IEnumerable<string> lines) => With(LineKind.Warning, lines);

    private Decision With(LineKind kind, IEnumerable<string> texts) =>
        this with { Lines = [.. Lines, .. texts.Select(text => new OperationLine(kind, text))] };

    /// <summary>Runs a step. If the step is refused, the workflow decides again, and finds that in its facts.</summary>
    /// <param name="Then">The workflow after a success. Null leaves it as it is.</param>
    /// <param name="Success">A line that tells of the success.</param>
    public sealed record Run(Step Step, Workflow? Then = null, string? Success = null) : Decision;

    /// <summary>Records progress that must be durable before the next step.</summary>
    public sealed record Advance(Workflow Next) : Decision;

    /// <summary>Waits for something that comes by itself.</summary>
    public sealed record Wait(string Reason) : Decision;

    /// <summary>Waits for an obstacle to go. If it lasts, that is a trouble.</summary>
    public sealed record Hindered(string Reason) : Decision;

    /// <summary>Lets the cluster cancel the work in its own name, because the creator has lost the right to.</summary>
    public sealed record Abandon : Decision;

    /// <summary>Ends the operation before its first change, because only the user's machine can carry it out.</summary>
    public sealed record NeedsClient(string Reason) : Decision;

    public sealed record Done : Decision;

    public sealed record Failed : Decision;
}
