namespace Hive.Transfer;

/// <summary>Tells the user what long work is doing. The implementation escapes control characters.</summary>
internal interface IReporter
{
    /// <summary>A line of the result.</summary>
    void Say(string line);

    void Warn(string line);

    /// <summary>An error after which the work goes on.</summary>
    void Complain(string line);

    /// <param name="done">The verb before the number of bytes, such as "copied".</param>
    IProgressLine Progress(string done);
}

/// <summary>Shows how many bytes are done, until it is disposed.</summary>
internal interface IProgressLine : IDisposable
{
    void Tell(long bytes, long remaining);
}
