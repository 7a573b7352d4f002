using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Hive.Testing;

/// <summary>Makes xunit use <see cref="ClassDealer"/>.</summary>
public sealed class HiveFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        // xunit waits for the message that ends the assembly, and not for this method.
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions)
        {
            if (TestRun.Claims is not null) executionOptions.SetValue("xunit.execution.DisableParallelization", (bool?)true);
            using var dealer = new ClassDealer(TestAssembly, testCases, DiagnosticMessageSink, executionMessageSink, executionOptions);
            await dealer.RunAsync();
        }
    }
}
