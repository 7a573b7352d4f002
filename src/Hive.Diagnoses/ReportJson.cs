using System.Text.Json.Serialization;

namespace Hive.Diagnoses;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(Report))]
internal sealed partial class ReportJson : JsonSerializerContext;

/// <summary>An unknown verdict claims neither that all is well, nor that the state is unknown.</summary>
public sealed class HealthConverter() : LenientEnumConverter<Health>(Health.Troubled);

/// <summary>Only a diagnosis that is marked as a warning is one.</summary>
public sealed class SeverityConverter() : LenientEnumConverter<Severity>(Severity.Failure);
