namespace Hive.Transfer;

/// <summary>A cluster could not be read. The message says why.</summary>
internal sealed class ReadFailure(string message) : Exception(message);
