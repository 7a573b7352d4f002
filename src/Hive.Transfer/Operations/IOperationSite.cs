using Hive.Operations;

namespace Hive.Transfer.Operations;

/// <summary>The cluster, as the user of one operation may use it. Each method may throw <see cref="OperationRefusal"/>.</summary>
internal interface IOperationSite : IDisposable
{
    Task<object> AnswerAsync(Question question, CancellationToken cancellation);

    Task RunAsync(Step step, IReporter reporter, CancellationToken cancellation);
}

/// <summary>Keeps the record of one operation.</summary>
internal interface IOperationJournal
{
    /// <summary>The clock of the record's times.</summary>
    TimeSpan Now { get; }

    /// <summary>Returns false if this runner must stop, because the record is no longer its own.</summary>
    Task<bool> TrySaveAsync(OperationRecord record);
}

/// <summary>The steps that read a repository of backups. Each method may throw <see cref="OperationRefusal"/>.</summary>
internal interface IBackupSteps : IDisposable
{
    Task OpenAsync(string backup, CancellationToken cancellation);

    /// <summary>Passes the archive of the step's copy to <paramref name="load"/>.</summary>
    Task ReadAsync(Step.FillFolder step, Func<Stream, CancellationToken, Task> load, IReporter reporter, CancellationToken cancellation);

    Task RestoreImagesAsync(Step.RestoreImages step, IReporter reporter, CancellationToken cancellation);

    Task LoadClaimsAsync(Step.LoadClaims step, IReporter reporter, CancellationToken cancellation);
}
