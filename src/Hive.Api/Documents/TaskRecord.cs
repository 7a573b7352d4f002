using System.Text;
using Hive.Objects;

namespace Hive.Api.Documents;

/// <summary>The state of a task.</summary>
public enum TaskStage : byte { Pending, Assigned, Done, Refused }

/// <summary>The value of <c>/hive/tasks/ID</c>.</summary>
/// <param name="Stage">Name of a <see cref="TaskStage"/>.</param>
/// <param name="Drone">Node name of the assigned drone. Empty if there is none.</param>
/// <param name="BootId">Boot id of that drone. After a reboot, the drone has forgotten the task.</param>
/// <param name="Attempt">Number of drones to which it was assigned so far.</param>
/// <param name="Reason">Why the task was refused. Otherwise empty.</param>
public sealed record TaskRecord(
    string Id, string Text, string Stage, string Drone, string BootId, int Attempt, long SubmittedAtUnixSeconds, string Reason)
{
    public bool IsOver => Stage is nameof(TaskStage.Done) or nameof(TaskStage.Refused);

    public static byte[] Key(string id) => Encoding.UTF8.GetBytes(HiveKeys.Tasks + id);

    public static TaskRecord New(string id, string text, long nowUnixSeconds) =>
        new(id, text, nameof(TaskStage.Pending), "", "", 0, nowUnixSeconds, "");
}
