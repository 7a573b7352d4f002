using Hive.Objects;
using Hive.Operations;

namespace Hive.Transfer.Operations;

/// <summary>
/// Carries out the decisions of one operation. The leader, a command and the simulator all run this class.
/// A decision is saved before its step begins, and the step's result before the next decision.
/// </summary>
internal sealed class OperationRunner(OperationRecord first, IOperationSite site, IOperationJournal journal, TimeProvider time)
{
    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(1);

    /// <summary>Most waits are short, so only the later pauses of one wait are long.</summary>
    private const int ShortPauses = 15;

    /// <summary>Keeps a workflow that never waits from using a whole CPU.</summary>
    private const int DecisionsWithoutPause = 200;

    private readonly Dictionary<string, OperationRefusal> _refused = [];
    private OperationRecord _record = first;
    private bool _isStopped;
    private int _pauses;

    /// <summary>The runner stops if one obstacle lasts longer.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.MaxValue;

    /// <summary>The leader knows this without the site, whose user may have lost the right to read nodes.</summary>
    public Func<string, bool>? IsNodeSilent { get; init; }

    public OperationMutant Mutant { get; init; }

    private IOperationSite Watched => Mutant == OperationMutant.SilentNodeIsAwaited ? site : new WatchedSite(site, IsNodeSilent, time);

    /// <summary>Evaluates a function of facts, and asks for each answer that it needs.</summary>
    public static async Task<T> AskAsync<T>(IOperationSite site, Facts facts, Func<Facts, T> decide, CancellationToken cancellation)
    {
        while (true)
        {
            Question question;
            try
            {
                return decide(facts);
            }
            catch (OpenQuestionException open)
            {
                question = open.Question;
            }
            facts.Add(question, await AnswerAsync(site, question, cancellation));
        }
    }

    /// <summary>Runs until the operation has ended, or the journal refuses a record. Returns the last saved record.</summary>
    public async Task<OperationRecord> RunAsync(CancellationToken cancellation)
    {
        for (int count = 1; !_record.HasEnded && !_isStopped; count++)
        {
            Decision decision = await AskAsync(Watched, NewFacts(), _record.Decide, cancellation);
            cancellation.ThrowIfCancellationRequested();
            await SaveAsync(_record.With(decision, journal.Now));
            bool hasWaitedEnough = decision is Decision.Hindered && _record.HinderedFor(journal.Now) > Patience;
            if (_isStopped || hasWaitedEnough) break;

            if (decision is Decision.Run run) await RunStepAsync(run, cancellation);
            bool pauses = decision is Decision.Wait or Decision.Hindered || count % DecisionsWithoutPause == 0;
            if (pauses) await PauseAsync(cancellation);
        }
        return _record;
    }

    private static async Task<object> AnswerAsync(IOperationSite site, Question question, CancellationToken cancellation)
    {
        try
        {
            return await site.AnswerAsync(question, cancellation);
        }
        catch (OperationRefusal refusal)
        {
            return refusal;
        }
    }

    private Facts NewFacts() => new()
    {
        Age = journal.Now - _record.Began,
        HinderedFor = _record.HinderedFor(journal.Now),
        Now = Time.From(time.GetUtcNow()),
        IsAdopted = _record.IsAdopted,
        RefusedSteps = _refused,
        Mutant = Mutant,
    };

    private async Task RunStepAsync(Decision.Run run, CancellationToken cancellation)
    {
        using var interruption = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var report = new StepReport();
        Task<OperationRefusal?> step = TryRunAsync(run.Step, report, interruption.Token);
        while (await Task.WhenAny(step, Task.Delay(LongPause, time, CancellationToken.None)) != step)
        {
            await SaveAsync(_record.Told(report.Lines).Working(report.Progress));
            if (_isStopped) interruption.Cancel();
        }

        OperationRefusal? refusal = await step;
        OperationRecord told = _record.Told(report.Lines);
        if (refusal is null) _pauses = 0;
        else _refused[run.Step.Subject] = refusal;
        await SaveAsync(refusal is null ? told.AfterSuccess(run) : told);
    }

    private async Task<OperationRefusal?> TryRunAsync(Step step, StepReport report, CancellationToken cancellation)
    {
        try
        {
            await Watched.RunAsync(step, report, cancellation);
            return null;
        }
        catch (OperationRefusal refusal)
        {
            return refusal;
        }
        catch (OperationCanceledException) when (_isStopped)
        {
            return new OperationRefusal("the step was interrupted");
        }
    }

    private async Task SaveAsync(OperationRecord next)
    {
        if (_isStopped || next == _record) return;
        if (await journal.TrySaveAsync(next)) _record = next;
        else _isStopped = true;
    }

    private Task PauseAsync(CancellationToken cancellation)
    {
        _refused.Clear();
        _pauses++;
        return Task.Delay(_pauses <= ShortPauses ? ShortPause : LongPause, time, cancellation);
    }
}
