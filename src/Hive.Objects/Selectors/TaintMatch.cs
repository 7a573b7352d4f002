namespace Hive.Objects;

/// <summary>Compares a toleration with a taint.</summary>
public static class TaintMatch
{
    public static bool Tolerates(Toleration toleration, Taint taint)
    {
        if (toleration.Effect.Length > 0 && toleration.Effect != taint.Effect) return false;
        if (toleration.Key.Length > 0 && toleration.Key != taint.Key) return false;
        return toleration.Operator switch
        {
            "" or TolerationOperator.Equal => toleration.Key.Length > 0 && toleration.Value == taint.Value,
            TolerationOperator.Exists => true,
            _ => false,
        };
    }
}
