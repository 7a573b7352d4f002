using System.Collections.Immutable;
using Hive.Admission;
using Hive.Objects;

namespace Hive.Control;

/// <summary>One write, with its precondition.</summary>
public abstract record Write(ObjectKey Key)
{
    /// <summary>The controller that admission sees as the author.</summary>
    public ControllerWriter Writer { get; init; } = ControllerWriter.Shared;

    /// <summary>See <see cref="ControllerWrite.Subresource"/>.</summary>
    public string Subresource { get; init; } = "";

    /// <summary>Valid only if the key is absent.</summary>
    /// <param name="Submitted">The object before admission.</param>
    public sealed record Create(ObjectKey Key, HiveObject Value, HiveObject Submitted) : Write(Key);

    /// <summary>Valid only if the key has not changed since <paramref name="Expected"/>.</summary>
    public sealed record Replace(ObjectKey Key, Revision Expected, HiveObject Value) : Write(Key);

    /// <summary>Valid only if the key has not changed since <paramref name="Expected"/>.</summary>
    public sealed record Remove(ObjectKey Key, Revision Expected) : Write(Key);

    /// <summary>Stores one of Hive's own records. Valid only if the key has not changed since <paramref name="Expected"/>.</summary>
    public sealed record Note(ObjectKey Key, Revision Expected, string Text) : Write(Key);

    /// <summary>Always valid. Only for events, because no decision depends on them.</summary>
    public sealed record Put(ObjectKey Key, HiveObject Value) : Write(Key);
}

/// <summary>A further precondition of a plan, about data that the plan does not write.</summary>
public abstract record Pin
{
    /// <summary>The key has not changed. Zero: it is still absent.</summary>
    public sealed record Unchanged(ObjectKey Key, Revision ModifiedAt) : Pin;

    /// <summary>The object has not been deleted or replaced. Other changes are allowed.</summary>
    public sealed record Incarnation(ObjectKey Key, Revision CreatedAt) : Pin;

    /// <summary>
    /// No object of the resource has changed since <paramref name="At"/>, in this namespace or (if
    /// it is empty) in any.
    /// </summary>
    public sealed record Collection(string Resource, string Namespace, Revision At) : Pin;

    /// <summary>The hidden counter has not changed.</summary>
    public sealed record Hidden(string Name, Revision BumpedAt) : Pin;
}

/// <summary>
/// A decision. Its writes take effect together if all preconditions still hold, otherwise not at
/// all.
/// </summary>
/// <param name="LookAgainAt">When the key must be reconciled again even if nothing changes.</param>
/// <param name="Bumps">Hidden counters that change together with the writes.</param>
public sealed record Plan(ImmutableArray<Write> Writes, ImmutableArray<Pin> Pins, ImmutableArray<string> Bumps, LogTime? LookAgainAt)
{
    public static readonly Plan Nothing = new([], [], [], null);

    /// <summary>Paths of the API server whose answers the decision needs. The answers wake the key.</summary>
    public ImmutableArray<string> Asks { get; init; } = [];

    /// <summary>Created objects that webhooks must review before the plan is proposed.</summary>
    public ImmutableArray<ObjectKey> ForWebhooks { get; init; } = [];

    /// <summary>A refusal that the controller has not reported. The control plane makes a warning of it.</summary>
    public Refusal? Unreported { get; init; }

    /// <summary>
    /// True if the writes only record which nodes and pods are alive. Webhooks and policies do not see
    /// them, because a refusal or a wait would keep traffic on a dead node.
    /// </summary>
    public bool IsFact { get; init; }

    /// <summary>Returns the plan with the objects that webhooks have changed.</summary>
    public Plan With(IEnumerable<(ObjectKey Key, HiveObject Value)> reviewed)
    {
        var next = reviewed.ToDictionary(pair => pair.Key, pair => pair.Value);
        return this with
        {
            Writes = [.. Writes.Select(write => next.TryGetValue(write.Key, out var value) ? With(write, value) : write)],
            ForWebhooks = [],
        };
    }

    private static Write With(Write write, HiveObject value) => write switch
    {
        Write.Create create => create with { Value = value },
        Write.Replace replace => replace with { Value = value },
        _ => write,
    };

    public bool IsEmpty => Writes.IsEmpty;
}
