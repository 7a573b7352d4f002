using System.Globalization;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Creates the jobs of a CronJob when they are due, and deletes the oldest finished ones.</summary>
public sealed class CronJobController : IController
{
    private const string TimeAnnotation = "batch.kubernetes.io/cronjob-scheduled-timestamp";
    private const long SecondsPerMinute = 60;

    public string Name => "cronjob-controller";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches =>
        [Watch.Own(Resources.CronJobs), new(Resources.Jobs, WakeOwner), EventWriting.ExpiryWatch<CronJob>()];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<CronJob>(key) is not { IsTerminating: false } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        var cron = stored.Value;
        var jobs = view.OwnedBy<Job>(stored.Uid).Where(job => Ownership.IsControlledBy(job.Value, stored.Uid)).ToList();
        var active = jobs.Where(job => JobStatusRules.FinishedAt(job.Value) is null).ToList();
        var surplus = Surplus(jobs, JobConditionType.Complete, cron.Spec.SuccessfulJobsHistoryLimit ?? 3)
            .Union(Surplus(jobs, JobConditionType.Failed, cron.Spec.FailedJobsHistoryLimit ?? 1)).ToList();
        foreach (var job in surplus)
        {
            if (plan.HasRoomOrLooksAgain()) Delete(plan, stored, job);
        }
        foreach (var known in cron.Status.Active.ExceptBy(active.Concat(surplus).Select(job => job.Uid), known => known.Uid))
        {
            TellEnd(plan, stored, known.Name, jobs.Find(job => job.Uid == known.Uid)?.Value);
        }
        var references = active.Select(job => Reference(job.Key, job.Uid)).ToList();
        var status = cron.Status with { LastSuccessfulTime = LastSuccess(jobs) ?? cron.Status.LastSuccessfulTime };
        if (cron.Spec.Suspend != true && CronSchedule.TryParse(cron.Spec.Schedule, cron.Spec.TimeZone, out var schedule, out _))
        {
            if (DueTime(stored, schedule, now) is { } due && Start(view, plan, stored, active, references, due))
            {
                status = status with { LastScheduleTime = due };
            }
            if (schedule.Next(plan.Time) is { } next) plan.LookAgain(next);
        }
        status = status with { Active = [.. references.OrderBy(reference => reference.Name, StringComparer.Ordinal)] };
        if (!plan.Replace(stored, cron with { Status = status }) && plan.Count > 0) plan.Pin(stored.Key);
        return plan.Build();
    }

    private static void WakeOwner(in Change change, IView view, IWakeList wake)
    {
        foreach (var job in new[] { change.Was<Job>(), change.Is<Job>() })
        {
            if (job is not null && OwnerFacts.ControllerOf(job) is { Kind: "CronJob" } owner)
            {
                wake.Add(new ObjectKey(Resources.CronJobs, job.Namespace, owner.Name));
            }
        }
    }

    /// <summary>
    /// The latest due time without a job. Null if there is none, or if its start deadline has
    /// passed.
    /// </summary>
    private static Time? DueTime(Stored<CronJob> stored, CronSchedule schedule, Stamp now)
    {
        var cron = stored.Value;
        var present = now.Wall.ToTime();
        var from = cron.Status.LastScheduleTime ?? cron.Metadata.CreationTimestamp ?? present;
        // The real time of that run is not known. It was not after the last change of the CronJob.
        if (Timers.IsFromWrongClock(from, present)) from = present.AddSeconds(-(long)(now.Log - stored.UnchangedSince).TotalSeconds);
        if (cron.Spec.StartingDeadlineSeconds is { } late && present.AddSeconds(-late) > from) from = present.AddSeconds(-late);
        return schedule.Last(from, present);
    }

    /// <summary>Starts a job. False if no job may start now.</summary>
    private static bool Start(
        IView view, PlanBuilder plan, Stored<CronJob> stored, List<Stored<Job>> active, List<ObjectReference> references, Time due)
    {
        var cron = stored.Value;
        if (cron.Spec.ConcurrencyPolicy == ConcurrencyPolicy.Forbid && active.Count > 0)
        {
            const string Why = "Not starting job because prior execution is running and concurrency policy is Forbid";
            plan.TellOnce(stored, EventWriting.Normal, "JobAlreadyActive", Why);
            return false;
        }
        if (cron.Spec.ConcurrencyPolicy == ConcurrencyPolicy.Replace)
        {
            foreach (var running in active.Where(job => !job.IsTerminating && IsScheduled(cron, job.Value)))
            {
                if (!Delete(plan, stored, running)) return false;
                references.RemoveAll(reference => reference.Uid == running.Uid);
            }
        }
        string name = string.Create(CultureInfo.InvariantCulture, $"{cron.Name}-{due.UnixSeconds / SecondsPerMinute}");
        var key = new ObjectKey(Resources.Jobs, cron.Namespace, name);
        // A user has already created a job with this name, so this time is done.
        if (view.Find(key) is not null) return true;
        var template = cron.Spec.JobTemplate;
        var job = new Job
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Namespace = cron.Namespace,
                Labels = template.Metadata.Labels,
                Annotations = template.Metadata.Annotations.With(TimeAnnotation, due.ToString()),
                OwnerReferences = [Ownership.By(cron)],
            },
            Spec = template.Spec,
        };
        if (plan.Try(() => plan.Create(job)) is { } refusal)
        {
            plan.Report(refusal, stored, Refusal.FailedCreate, $"Error creating job: {refusal.Message}");
            return false;
        }
        plan.Tell(stored, EventWriting.Normal, "SuccessfulCreate", $"Created job {name}");
        references.Add(Reference(key, plan.NewUid(key)));
        return true;
    }

    /// <summary>False for a job that a user has started from the template. Jobs of earlier releases show it only by their name.</summary>
    private static bool IsScheduled(CronJob cron, Job job)
    {
        if (job.Metadata.Annotations.ContainsKey("cronjob.kubernetes.io/instantiate")) return false;
        return job.Name.StartsWith(cron.Name + "-", StringComparison.Ordinal) && job.Name[(cron.Name.Length + 1)..].All(char.IsAsciiDigit);
    }

    private static bool Delete(PlanBuilder plan, Stored<CronJob> stored, Stored<Job> job)
    {
        var refusal = plan.Try(() => plan.Delete(job));
        if (refusal is null) plan.Tell(stored, EventWriting.Normal, "SuccessfulDelete", $"Deleted job {job.Key.Name}");
        else plan.Report(refusal, stored, Refusal.FailedDelete, $"Deleted job: {refusal.Message}");
        return refusal is null;
    }

    private static void TellEnd(PlanBuilder plan, Stored<CronJob> stored, string name, Job? job)
    {
        if (job is null || JobStatusRules.FinishedAt(job) is null)
        {
            plan.Tell(stored, EventWriting.Normal, "MissingJob", $"Active job went missing: {name}");
            return;
        }
        string outcome = job.Status.CompletionTime is null ? JobConditionType.Failed : JobConditionType.Complete;
        plan.Tell(stored, EventWriting.Normal, "SawCompletedJob", $"Saw completed job: {name}, condition: {outcome}");
    }

    /// <summary>The oldest jobs with this outcome, beyond the limit of the history.</summary>
    private static IEnumerable<Stored<Job>> Surplus(List<Stored<Job>> jobs, string outcome, int limit)
    {
        var finished = jobs.Where(
            job => !job.IsTerminating && job.Value.Status.Conditions.Any(
                condition => condition.Type == outcome && condition.Status == ConditionStatus.True))
            .OrderBy(job => job.CreatedAt).ToList();
        return finished.Take(finished.Count - limit);
    }

    private static Time? LastSuccess(List<Stored<Job>> jobs)
    {
        Time? last = null;
        foreach (var job in jobs)
        {
            if (job.Value.Status.CompletionTime is { } time && (last is null || time > last)) last = time;
        }
        return last;
    }

    private static ObjectReference Reference(in ObjectKey key, string uid) => new()
    {
        ApiVersion = "batch/v1",
        Kind = "Job",
        Namespace = key.Namespace,
        Name = key.Name,
        Uid = uid,
    };
}
