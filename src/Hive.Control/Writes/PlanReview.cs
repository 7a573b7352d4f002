using System.Collections.Immutable;
using Hive.Admission;
using Hive.Objects;

namespace Hive.Control;

/// <summary>A write as webhooks and policies see it.</summary>
public sealed record ReviewedWrite(Write Planned, HiveObject? Old, HiveObject? New) : ControllerWrite(Old, New, Planned.Writer)
{
    public ObjectKey Key => Planned.Key;

    internal Attempt Attempt =>
        Planned is Write.Create create ? Attempt.ToCreate(Key, create.Submitted) : Attempt.ToChange(Key, IsDeletion);
}

/// <summary>
/// A plan with writes that webhooks or policies must judge before it is proposed. The shell calls
/// them, and answers with one <see cref="ControlInput.Reviewed"/>. Until then the plan's key is not
/// processed again.
/// </summary>
/// <param name="Leadership">The term in which the plan was made. Answers for an older term are
/// dropped.</param>
public sealed record PlanReview(Term Leadership, long Ticket, ImmutableArray<ReviewedWrite> Writes)
{
    /// <summary>The answer if no webhook and no policy is asked.</summary>
    public ControlInput.Reviewed Unchanged =>
        new(this, [.. Writes.Select(write => write.New ?? write.Old!)], [.. Writes.Select(_ => (Status?)null)]);

    /// <summary>The answer if none of the writes may happen.</summary>
    public ControlInput.Reviewed Refuse(Status why) => new(this, Unchanged.Objects, [.. Writes.Select(_ => why)]);

    /// <summary>
    /// The writes of a plan that webhooks or policies must see. Policies have already seen what the
    /// plan creates. Events are never shown.
    /// </summary>
    internal static ImmutableArray<ReviewedWrite> WritesOf(Plan plan, IView view)
    {
        var found = ImmutableArray.CreateBuilder<ReviewedWrite>();
        var cluster = new ViewReader(view, []);
        foreach (var write in plan.Writes)
        {
            if (write is Write.Create created)
            {
                if (plan.ForWebhooks.Contains(write.Key)) found.Add(new ReviewedWrite(write, null, created.Value));
                continue;
            }
            if (write is Write.Put || view.Find(write.Key) is not { Object: { } present } stored) continue;
            var old = present with { Metadata = present.Metadata with { ResourceVersion = stored.ModifiedAt.ToString() } };
            var change = new ReviewedWrite(write, old, (write as Write.Replace)?.Value) { Subresource = write.Subresource };
            if (ControllerWrites.IsJudged(change, cluster)) found.Add(change);
        }
        return found.ToImmutable();
    }
}
