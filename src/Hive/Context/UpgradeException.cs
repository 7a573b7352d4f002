namespace Hive.Context;

/// <summary>An upgrade, or a machine's step in it, cannot go on. The message says why.</summary>
internal sealed class UpgradeException(string message) : Exception(message);
