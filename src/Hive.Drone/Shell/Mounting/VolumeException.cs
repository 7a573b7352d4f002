namespace Hive.Drone.Shell;

/// <summary>A volume cannot be prepared or released now. The message is for the pod's owner.</summary>
internal sealed class VolumeException(string message) : IOException(message)
{
    /// <summary>The value of an answer of the queens.</summary>
    /// <param name="what">Names the object in the message.</param>
    public static T Demand<T>(LinkAnswer<T> answer, string what) =>
        answer.Ok ? answer.Value! : throw new VolumeException($"{what}: {answer.Problem}");
}
