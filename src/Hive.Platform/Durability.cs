namespace Hive.Platform;

/// <summary>Whether a change of <see cref="WholeFiles"/> must survive a power cut. By default it must.</summary>
public readonly record struct Durability
{
    private readonly string? _whyNot;

    private Durability(string whyNot) => _whyNot = whyNot;

    internal bool Syncs => _whyNot is null;

    /// <summary>Syncs nothing. After a power cut the file may be old, empty or missing.</summary>
    /// <param name="because">Why that does no harm.</param>
    public static Durability Cache(string because) => new(because);
}
