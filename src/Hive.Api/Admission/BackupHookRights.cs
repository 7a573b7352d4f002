using Hive.Admission;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Objects;

namespace Hive.Api.Admission;

/// <summary>
/// A backup runs the commands of a pod's annotations in its container. So a user who sets or moves one on an existing
/// pod needs the right to <c>exec</c>. The creator of a pod chooses its commands anyway, and so does the writer of
/// a template. But a suspended Job's template takes new annotations and no new commands, so it counts like a pod.
/// </summary>
public sealed class BackupHookRights(Authorizer authorizer) : IAdmissionRule
{
    public const string Before = "hive.io/before-backup", After = "hive.io/after-backup", Container = "hive.io/backup-container";

    /// <summary>The prefixes of Velero's annotations. The second one is its older name for the first hook.</summary>
    public const string VeleroBefore = "pre." + VeleroPlain, VeleroPlain = "hook.backup.velero.io/", VeleroAfter = "post." + VeleroPlain;

    private static readonly (string Command, string Container)[] Hooks =
    [
        (Before, Container),
        (After, Container),
        (VeleroBefore + "command", VeleroBefore + "container"),
        (VeleroPlain + "command", VeleroPlain + "container"),
        (VeleroAfter + "command", VeleroAfter + "container"),
    ];

    public Status? Admit(AdmissionCall call)
    {
        if (call.Writer is not CallerAsWriter { Caller: var user }) return null;
        if (NotesOf(call.New) is not { } notes || NotesOf(call.Old) is not { } old) return null;
        bool Differs(string name) => notes.Get(name) != old.Get(name);
        if (!Hooks.Any(hook => notes.ContainsKey(hook.Command) && (Differs(hook.Command) || Differs(hook.Container)))) return null;
        var exec = new AccessRequest("create", "", "pods", "exec", call.New.Metadata.Namespace, call.New is Pod pod ? pod.Name : "");
        return authorizer.Decide(user, exec).Allowed ? null : AdmissionErrors.Forbidden(call,
            "a backup hook runs a command in the pod, so setting or changing one needs the right to create pods/exec, "
            + $"which \"{user.Name}\" lacks");
    }

    private static StringMap? NotesOf(HiveObject? value) => value switch
    {
        Pod pod => pod.Metadata.Annotations,
        Job job => job.Spec.Template.Metadata.Annotations,
        _ => null,
    };
}
