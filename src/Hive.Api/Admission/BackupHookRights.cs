using Hive.Admission;
using Hive.Api.Authentication;
using Hive.Api.Authorization;
using Hive.Objects;

namespace Hive.Api.Admission;

/// <summary>
/// A backup runs the commands of a pod's annotations in its container. So a user who sets or moves one on an existing
/// pod needs the right to <c>exec</c>. The creator of a pod chooses its commands anyway.
/// </summary>
public sealed class BackupHookRights(Authorizer authorizer) : IAdmissionRule
{
    public const string Before = "hive.io/before-backup", After = "hive.io/after-backup", Container = "hive.io/backup-container";

    public Status? Admit(AdmissionCall call)
    {
        if (call is not { New: Pod pod, Old: Pod old, Writer: CallerAsWriter { Caller: var user } }) return null;
        StringMap notes = pod.Metadata.Annotations;
        bool Differs(string name) => notes.Get(name) != old.Metadata.Annotations.Get(name);
        bool IsNew(string hook) => notes.ContainsKey(hook) && (Differs(hook) || Differs(Container));
        if (!IsNew(Before) && !IsNew(After)) return null;
        var exec = new AccessRequest("create", "", "pods", "exec", pod.Metadata.Namespace, pod.Metadata.Name);
        return authorizer.Decide(user, exec).Allowed ? null : AdmissionErrors.Forbidden(call,
            "a backup hook runs a command in the pod, so setting or changing one needs the right to create pods/exec, "
            + $"which \"{user.Name}\" lacks");
    }
}
