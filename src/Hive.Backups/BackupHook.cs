using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Admission;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Backups;

/// <summary>A command from the annotations of a pod, in Hive's or Velero's form. Pure.</summary>
/// <param name="Annotation">The annotation that has the command.</param>
/// <param name="Container">Null for the first one.</param>
/// <param name="TimeoutAnnotation">The annotation that sets <paramref name="Timeout"/>.</param>
/// <param name="Timeout">Null if its annotation is invalid.</param>
internal sealed record BackupHook(string Annotation, string[] Command, string? Container, string TimeoutAnnotation, TimeSpan? Timeout)
{
    private const string OwnTimeout = "hive.io/backup-timeout";
    private const int MostIgnored = 20;

    private static readonly TimeSpan VeleroTimeout = TimeSpan.FromSeconds(30);

    private static readonly string[] VeleroCommands =
        [BackupHookRights.VeleroBefore + "command", BackupHookRights.VeleroPlain + "command", BackupHookRights.VeleroAfter + "command"];

    private static readonly string[] UnknownCommands =
        ["init.hook.restore.velero.io/command", "post.hook.restore.velero.io/command", "k8up.io/backupcommand"];

    /// <summary>True if the backup stays complete when the command fails.</summary>
    public bool MayFail { get; init; }

    /// <summary>True for a hook that was written for another program, and may never have worked on this cluster.</summary>
    public bool IsOfVelero => VeleroCommands.Contains(Annotation);

    /// <summary>Returns null if the pod has no such hook.</summary>
    /// <param name="phase"><see cref="BackupHookRights.Before"/> or <see cref="BackupHookRights.After"/>.</param>
    public static BackupHook? Of(Pod pod, string phase)
    {
        StringMap notes = pod.Metadata.Annotations;
        if (notes.Get(phase) is { } text) return OfHive(notes, phase, text);
        if (WhyVeleroIsIgnored(notes) is not null) return null;
        return phase == BackupHookRights.After
            ? OfVelero(notes, BackupHookRights.VeleroAfter)
            : OfVelero(notes, BackupHookRights.VeleroBefore) ?? OfVelero(notes, BackupHookRights.VeleroPlain);
    }

    /// <summary>Lines for the account, about annotations that look like hooks and are not run.</summary>
    public static IEnumerable<string> DescribeIgnored(IEnumerable<Pod> pods) => pods.SelectMany(DescribeIgnored).Take(MostIgnored);

    /// <summary>Lines for the account, about hooks that stand on a workload and not on its pod template.</summary>
    public static IEnumerable<string> DescribeMisplaced(IEnumerable<(HiveObject Workload, PodTemplateSpec Template)> workloads)
    {
        IEnumerable<string> lines =
            from one in workloads
            from name in VeleroCommands.Append(BackupHookRights.Before).Append(BackupHookRights.After)
            where one.Workload.Metadata.Annotations.ContainsKey(name) && !one.Template.Metadata.Annotations.ContainsKey(name)
            let title = $"{one.Workload.Kind} {one.Workload.Namespace}/{one.Workload.Name}"
            select $"{name} of {title} is not run, because it belongs on the pod template";
        return lines.Take(MostIgnored);
    }

    /// <summary>A JSON array is the command itself, for images without a shell. Any other text is a line for the shell.</summary>
    public static string[] CommandOf(string text) => WordsOf(text) ?? ["/bin/sh", "-c", text];

    private static IEnumerable<string> DescribeIgnored(Pod pod)
    {
        StringMap notes = pod.Metadata.Annotations;
        string Line(string name, string reason) => $"{name} of pod {pod.Namespace}/{pod.Name} is not run, because {reason}";
        foreach (string name in UnknownCommands.Where(notes.ContainsKey)) yield return Line(name, "Hive has no such hook");
        if (VeleroCommands.FirstOrDefault(notes.ContainsKey) is not { } command) yield break;
        string? why = PodClaims.Of(pod).Any() ? WhyVeleroIsIgnored(notes) : "the pod has no claim";
        if (why is not null) yield return Line(command, why);
    }

    private static string? WhyVeleroIsIgnored(StringMap notes)
    {
        if (notes.ContainsKey(BackupHookRights.Before) || notes.ContainsKey(BackupHookRights.After)) return "the pod has hooks of Hive";
        bool freezes = VeleroCommands.Any(name => notes.Get(name)?.Contains("fsfreeze", StringComparison.Ordinal) == true);
        return freezes ? "fsfreeze on a local volume would stop the node's whole disk" : null;
    }

    private static BackupHook OfHive(StringMap notes, string phase, string text)
    {
        TimeSpan time = BackupLimits.Hook;
        bool isValid = notes.Get(OwnTimeout) is not { } written || (Moment.TrySpan(written, out time) && time <= BackupLimits.LongStep);
        return new BackupHook(phase, CommandOf(text), notes.Get(BackupHookRights.Container), OwnTimeout, isValid ? time : null);
    }

    /// <summary>Velero starts no shell, and takes its default in place of a timeout that it cannot read.</summary>
    private static BackupHook? OfVelero(StringMap notes, string prefix)
    {
        if (notes.Get(prefix + "command") is not { Length: > 0 } text) return null;
        TimeSpan time = VeleroTimeout;
        if (Duration.TryParse(notes.Get(prefix + "timeout") ?? "", out Duration written) && written.Nanoseconds > 0)
        {
            time = TimeSpan.FromTicks(Math.Min(written.Nanoseconds / TimeSpan.NanosecondsPerTick, BackupLimits.LongStep.Ticks));
        }
        string? container = notes.Get(prefix + "container") is { Length: > 0 } named ? named : null;
        return new BackupHook(prefix + "command", WordsOf(text) ?? [text], container, prefix + "timeout", time)
        {
            MayFail = notes.Get(prefix + "on-error") == "Continue",
        };
    }

    private static string[]? WordsOf(string text)
    {
        try
        {
            return DeepJson.Parse(text) is JsonArray { Count: > 0 } words ? [.. words.Select(word => $"{word}")] : null;
        }
        catch (JsonException)
        {
            // A line for the shell may begin with a bracket too.
            return null;
        }
    }
}
