namespace Hive.EndToEnd.Suites;

/// <summary>Hive has reported a success, and data is missing or damaged. No overlapping fault excuses that.</summary>
internal sealed class LostDataException(string message) : Exception(message);
