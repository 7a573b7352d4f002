using Hive.Platform;
using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Hive.Hosting;

/// <summary>
/// Sends trace spans with OTLP if OpenTelemetry's standard variables specify a collector:
/// <c>OTEL_EXPORTER_OTLP_ENDPOINT</c>, or the one for traces only.
/// </summary>
internal static class Traces
{
    /// <summary>Null if tracing is not configured.</summary>
    /// <param name="service">Kind of process. <c>OTEL_SERVICE_NAME</c> replaces it.</param>
    /// <param name="instance">Name of the queen or drone.</param>
    public static IDisposable? Start(string service, string instance) => !IsWanted ? null : Sdk.CreateTracerProviderBuilder()
        .AddSource(Tracing.SourceName)
        .ConfigureResource(resource => resource.AddService(service, serviceVersion: HiveVersion.Text, serviceInstanceId: instance)
            .AddEnvironmentVariableDetector())
        .AddOtlpExporter()
        .Build();

    private static bool IsWanted =>
        (Has("OTEL_EXPORTER_OTLP_ENDPOINT") || Has("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"))
            && Environment.GetEnvironmentVariable("OTEL_SDK_DISABLED") != "true"
            && Environment.GetEnvironmentVariable("OTEL_TRACES_EXPORTER") != "none";

    private static bool Has(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 };
}
