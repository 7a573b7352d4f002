using Hive.Objects;
using Hive.Store;

namespace Hive.Control;

/// <summary>
/// Creates events of the control plane. An event's name is derived from its content, so a repeated
/// event updates the existing object and increases its count.
/// </summary>
public static class EventWriting
{
    public const string Normal = "Normal";
    public const string Warning = "Warning";

    /// <summary>
    /// Maximum length of a stored message, in characters. Longer ones are not useful in the output
    /// of describe.
    /// </summary>
    private const int MessageLength = 1024;
    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>Wakes an object when an event about it expires, so that a reason that still holds is told again.</summary>
    public static Watch ExpiryWatch<T>() where T : HiveObject => new(Resources.Events, static (in change, _, wake) =>
    {
        var kind = KindOf<T>.Definition;
        if (change.After is not null || change.Was<Event>()?.InvolvedObject is not { } about || about.Kind != kind.Kind) return;
        wake.Add(new ObjectKey(kind.QualifiedResource, about.Namespace, about.Name));
    });

    /// <summary>
    /// Composes the warning about a refusal. Returns null if the same one was written in the last
    /// minute, or if the store or the namespace takes no event.
    /// </summary>
    internal static Write.Put? Warn(
        IView view, in ObjectKey aboutKey, HiveObject about, string reason, string message, string component, Stamp now)
    {
        const int RepeatSeconds = 60;
        var (key, told) = Compose(view, aboutKey, about, Warning, reason, message, component, now);
        if (view.Space == SpaceLevel.Exhausted || view.Find<Namespace>("", key.Namespace) is not { IsTerminating: false }) return null;
        bool isRecent = view.Find(key) is { } said && (now.Log - said.UnchangedSince).TotalSeconds < RepeatSeconds;
        return isRecent ? null : new Write.Put(key, told);
    }

    public static (ObjectKey Key, Event Value) Compose(
        IView view, in ObjectKey aboutKey, HiveObject about, string type, string reason, string message, string component, Stamp now)
    {
        if (message.Length > MessageLength) message = message[..MessageLength];
        var metadata = about.Metadata;
        string ns = aboutKey.Namespace.Length == 0 ? "default" : aboutKey.Namespace;
        ulong hash = StableHash.Of(message, StableHash.Of(reason + "/" + type + "/" + component, StableHash.Of(metadata.Uid)));
        // Clients sort events of the same second by name. This makes the control plane's events about a pod appear before those
        // of its drone, whose names contain the time.
        long since = (metadata.CreationTimestamp?.UnixSeconds ?? 0) * NanosecondsPerSecond;
        string name = $"{(aboutKey.Name.Length > 200 ? aboutKey.Name[..200] : aboutKey.Name)}.{since:x16}{hash:x16}";
        var key = new ObjectKey(Resources.Events, ns, name);
        Time time = now.Wall.ToTime();
        if (view.Find<Event>(key) is { } said)
        {
            return (key, said.Value with { Count = Math.Max(1, said.Value.Count) + 1, LastTimestamp = time });
        }
        return (key, new Event
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Namespace = ns,
                Uid = StableHash.Uuid(key.ToString(), $"{view.Term}/{view.At}/{now.Log.Ticks}"),
                CreationTimestamp = time,
            },
            InvolvedObject = new ObjectReference
            {
                Kind = about.Kind,
                ApiVersion = about.ApiVersion,
                Namespace = aboutKey.Namespace,
                Name = aboutKey.Name,
                Uid = metadata.Uid,
            },
            Reason = reason,
            Message = message,
            Type = type,
            Source = new EventSource { Component = component },
            ReportingComponent = component,
            FirstTimestamp = time,
            LastTimestamp = time,
            Count = 1,
        });
    }
}
