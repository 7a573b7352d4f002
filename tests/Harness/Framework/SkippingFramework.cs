using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Hive.Testing;

/// <summary>
/// Without root, reports a test as skipped if it or its fixture threw <see cref="UnmetNeedException"/>.
/// xunit 2 can only skip a test before the test starts.
/// </summary>
internal sealed class SkippingFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) => Environment.IsPrivilegedProcess
        ? base.CreateExecutor(assemblyName)
        : new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions) =>
            base.RunTestCases(testCases, new Sink(executionMessageSink), executionOptions);
    }

    private sealed class Sink(IMessageSink next) : Xunit.LongLivedMarshalByRefObject, IMessageSink
    {
        public bool OnMessage(IMessageSinkMessage message)
        {
            if (message is not IFailureInformation failure || NeedOf(failure) is not { } need) return next.OnMessage(message);
            // Otherwise it is the clean-up of a fixture that could not start.
            return message is not ITestFailed failed || next.OnMessage(new TestSkipped(failed.Test, need));
        }

        private static string? NeedOf(IFailureInformation failure) =>
            Array.IndexOf(failure.ExceptionTypes, typeof(UnmetNeedException).FullName) is >= 0 and int at ? failure.Messages[at] : null;
    }
}
