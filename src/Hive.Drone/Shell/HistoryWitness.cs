using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>
/// Keeps the newest point of the store's history that this drone has seen. The epoch never goes back.
/// Within an epoch, the mark is replaced only by a queen that has compared it with its own history.
/// Thread-safe.
/// </summary>
/// <param name="write">Stores a mark durably. Returns false if it has failed.</param>
public sealed class HistoryWitness(HistoryMark stored, Func<HistoryMark, bool> write) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Lock _fileGate = new();
    private CancellationTokenSource _superseded = new();
    private HistoryMark _mark = stored;
    private bool _isForked;

    public HistoryMark Mark
    {
        get
        {
            lock (_gate) return _mark;
        }
    }

    /// <summary>The mark on disk.</summary>
    public HistoryMark Stored
    {
        get
        {
            lock (_gate) return field;
        }

        private set
        {
            lock (_gate) field = value;
        }
    } = stored;

    /// <summary>The mark that a queen has found to be lost. Null if there is nothing to report.</summary>
    public HistoryMark? Fork
    {
        get
        {
            lock (_gate) return _isForked ? _mark : null;
        }
    }

    /// <summary>Cancelled when the drone next changes to another history. All its watches must then list again.</summary>
    public CancellationToken Superseded
    {
        get
        {
            lock (_gate) return _superseded.Token;
        }
    }

    /// <summary>Takes the mark of an answer. Returns false if the answer must be ignored, because it is from an earlier epoch.</summary>
    /// <param name="shown">The mark of the request.</param>
    public bool Hear(HistoryMark shown, HistoryMark told, bool isFork)
    {
        CancellationTokenSource ended;
        lock (_gate)
        {
            if (told.Epoch < _mark.Epoch) return false;
            if (told.Epoch == _mark.Epoch)
            {
                // The verdict says nothing about a mark that has arrived since the request.
                if (shown == _mark) TakeVerdict(told, isFork);
                return true;
            }
            ended = ChangeTo(told);
        }
        Publish(ended);
        return true;
    }

    /// <summary>The queens have taken the report of a fork, and the drone goes on from their mark.</summary>
    public void Follow(HistoryMark reported, HistoryMark told)
    {
        CancellationTokenSource ended;
        lock (_gate)
        {
            if (reported != _mark || told.Epoch != _mark.Epoch) return;
            ended = ChangeTo(told);
        }
        Publish(ended);
    }

    /// <summary>
    /// Returns false if a broken watch must list again. No queen has named the branch of its last
    /// event, so a rollback to just before that event would stay unnoticed.
    /// </summary>
    public bool MayResume(long revision) => Mark is not { HasPosition: true } mark || revision <= mark.Revision;

    /// <summary>
    /// Returns false for a list that is older than an earlier one, from queens of an earlier release.
    /// They name no epoch, so they may be those that a recovery has left out.
    /// </summary>
    public bool Believes(Revision list, Revision reached)
    {
        bool queensNameTheirHistory = Mark != default;
        return queensNameTheirHistory || list >= reached;
    }

    /// <summary>Writes the mark if it has changed.</summary>
    public void Store()
    {
        lock (_fileGate)
        {
            HistoryMark mark = Mark;
            if (mark == Stored || !write(mark)) return;
            Stored = mark;
        }
    }

    public void Dispose() => _superseded.Dispose();

    private void TakeVerdict(HistoryMark told, bool isFork)
    {
        if (isFork) _isForked = true;
        // A queen that has not noticed the rollback, such as one that was not restored, must not take the evidence away.
        else if (told.HasPosition && !_isForked) _mark = told;
    }

    private CancellationTokenSource ChangeTo(HistoryMark mark)
    {
        Invariant.Check(mark.Epoch >= _mark.Epoch);
        CancellationTokenSource ended = _superseded;
        (_mark, _isForked, _superseded) = (mark, false, new CancellationTokenSource());
        return ended;
    }

    private void Publish(CancellationTokenSource ended)
    {
        Store();
        ended.Cancel();
    }
}
