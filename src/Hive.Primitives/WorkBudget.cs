namespace Hive.Primitives;

/// <summary>Ends a computation whose <see cref="WorkBudget"/> is spent.</summary>
public sealed class BudgetSpentException() : Exception("the work exceeds the limit of one request");

/// <summary>
/// Bounds what is computed from users' objects. A step is a look at one item, about 0.1 µs. Bytes
/// count what is built for the answer. One budget serves one thread.
/// </summary>
public sealed class WorkBudget(long maxSteps = WorkBudget.RequestSteps, long maxBytes = WorkBudget.RequestBytes)
{
    public const long RequestSteps = 200_000_000, RequestBytes = 16 << 20;

    /// <summary>Decoding this many stored bytes counts as one step.</summary>
    public const int BytesPerStep = 8;

    private long _maxSteps = maxSteps, _maxBytes = maxBytes;

    /// <summary>The client has left. The next charge throws <see cref="OperationCanceledException"/>.</summary>
    public CancellationToken Cancellation { get; init; }

    /// <summary>The time is over. The budget then counts as spent, so the answer is cut.</summary>
    public CancellationToken Deadline { get; init; }

    public long Steps { get; private set; }

    public long Bytes { get; private set; }

    public long StepsLeft => Math.Max(0, _maxSteps - Steps);

    public long BytesLeft => Math.Max(0, _maxBytes - Bytes);

    public bool IsSpent => Steps > _maxSteps || Bytes > _maxBytes || Deadline.IsCancellationRequested;

    /// <summary>Counts work, for a caller that reads <see cref="IsSpent"/>.</summary>
    public void Charge(long steps, long bytes = 0)
    {
        Cancellation.ThrowIfCancellationRequested();
        Steps += steps;
        Bytes += bytes;
    }

    /// <summary>Counts work, and throws <see cref="BudgetSpentException"/> if the budget is spent.</summary>
    public void Spend(long steps, long bytes = 0)
    {
        Charge(steps, bytes);
        if (IsSpent) throw new BudgetSpentException();
    }

    /// <summary>Spends steps for each item that the caller takes.</summary>
    public IEnumerable<T> Each<T>(IEnumerable<T> items, long steps = 1)
    {
        foreach (T item in items)
        {
            Spend(steps);
            yield return item;
        }
    }

    /// <summary>
    /// Runs work within a share of what is left. Returns false if the share did not suffice. The
    /// work never costs more than its share, so the rest remains for other work.
    /// </summary>
    public bool TryWithin(long steps, long bytes, Action work)
    {
        if (IsSpent) return false;
        (long outerSteps, long outerBytes) = (_maxSteps, _maxBytes);
        (_maxSteps, _maxBytes) = (Steps + Math.Min(steps, StepsLeft), Bytes + Math.Min(bytes, BytesLeft));
        try
        {
            work();
            return !IsSpent;
        }
        catch (BudgetSpentException)
        {
            return false;
        }
        finally
        {
            (Steps, Bytes) = (Math.Min(Steps, _maxSteps), Math.Min(Bytes, _maxBytes));
            (_maxSteps, _maxBytes) = (outerSteps, outerBytes);
        }
    }
}
