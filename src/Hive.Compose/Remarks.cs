namespace Hive.Compose;

/// <summary>A line of a user's file.</summary>
/// <param name="Line">Starts at 1.</param>
public readonly record struct SourceLine(string File, long Line);

/// <summary>Tells the user where Hive does not do what Docker Compose would.</summary>
/// <param name="Stops">True if the project must not be applied.</param>
public sealed record Remark(SourceLine Place, string Text, bool Stops);

/// <summary>The remarks about one project, each of them once.</summary>
public sealed class Remarks
{
    private readonly List<Remark> _all = [];

    public bool Stops => _all.Any(remark => remark.Stops);

    public IEnumerable<Remark> InOrder => _all.Distinct()
        .OrderBy(remark => remark.Place.File, StringComparer.Ordinal)
        .ThenBy(remark => remark.Place.Line);

    internal void Warn(SourceLine place, string text) => _all.Add(new(place, text, Stops: false));

    internal void Warn(Element about, string text) => Warn(about.Place, about.Describe(text));

    internal void Stop(Element about, string text) => Stop(about.Mistake(text));

    internal void Stop(ComposeException mistake) => _all.Add(new(mistake.Place, mistake.Message, Stops: true));
}

/// <summary>A mistake after which the work cannot go on. The public methods turn it into a remark.</summary>
internal sealed class ComposeException(SourceLine place, string message) : Exception(message)
{
    public SourceLine Place { get; } = place;

    /// <summary>The key whose value is wrong. Null if the mistake is in no single value.</summary>
    public string? Key { get; init; }
}
