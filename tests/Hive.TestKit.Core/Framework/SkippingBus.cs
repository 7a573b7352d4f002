using Xunit.Abstractions;
using Xunit.Sdk;

namespace Hive.Testing;

/// <summary>
/// Reports a test as skipped if it or its fixture threw <see cref="UnmetNeedException"/>. xunit 2 can
/// only skip a test before the test starts.
/// </summary>
internal sealed class SkippingBus(IMessageBus next) : IMessageBus
{
    public bool HasFailure { get; private set; }

    public bool QueueMessage(IMessageSinkMessage message)
    {
        if (message is not IFailureInformation failure) return next.QueueMessage(message);
        if (NeedOf(failure) is not { } need)
        {
            HasFailure = true;
            return next.QueueMessage(message);
        }
        // Otherwise it is the clean-up of a fixture that could not start.
        return message is not ITestFailed failed || next.QueueMessage(new TestSkipped(failed.Test, need));
    }

    /// <summary>The next bus belongs to the whole assembly.</summary>
    public void Dispose()
    {
    }

    /// <summary>Only the innermost cause of the first exception counts, so that a need of a clean-up hides no failure.</summary>
    private static string? NeedOf(IFailureInformation failure)
    {
        int first = Enumerable.Range(0, failure.ExceptionTypes.Length).First(at => !failure.ExceptionParentIndices.Contains(at));
        return failure.ExceptionTypes[first] == typeof(UnmetNeedException).FullName ? failure.Messages[first] : null;
    }
}
