using System.Reflection;
using Xunit.Sdk;

namespace Hive.TestKit;

/// <summary>Adds the <see cref="LateFailures"/> of each test to its own failure.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class ReportsLateFailuresAttribute : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest) => LateFailures.BeginTest();

    public override void After(MethodInfo methodUnderTest) => LateFailures.EndTest();
}
